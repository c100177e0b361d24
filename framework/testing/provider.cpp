#include "quadrille/testing/provider.hpp"

#include "quadrille/outside.hpp"

#include <algorithm>
#include <sstream>

namespace quadrille::testing {

void FakeProvider::inject(Faults faults) {
  const std::scoped_lock lock(mutex_);
  faults_ = std::move(faults);
}

bool FakeProvider::charge(const std::string& key, const std::string& request, std::int64_t amount) {
  return receive({{key, request, amount, true}});
}

void FakeProvider::send(const std::string& key, const std::string& request) { receive({{key, request}}); }

void FakeProvider::reverse(const std::string& key, const std::string& charge_key) {
  receive({{key, "reverse " + charge_key}, charge_key});
}

bool FakeProvider::receive(const Request& request) {
  const auto& key = request.entry.key;
  const auto& text = request.entry.request;
  const std::scoped_lock lock(mutex_);
  ++requests_;
  const auto fault = faults_ ? faults_(key, text) : Fault::none;
  if (fault == Fault::lose_request) throw Unknown(text);
  if (const auto& first = request_by_key_.try_emplace(key, text).first->second; first != text)
    dropped_.insert("'" + text + "' was dropped, because '" + first + "' has the same key " + key);
  if (const auto late = late_.extract(key)) apply(late.mapped());
  if (!answers_.contains(key)) {
    if (fault == Fault::apply_late)
      late_.emplace(key, request);
    else if (fault == Fault::decline && request.entry.is_charge)
      answers_[key] = false;
    else
      apply(request);
  }
  if (fault == Fault::lose_answer || fault == Fault::apply_late) throw Unknown(text);
  return answers_.at(key);
}

void FakeProvider::apply(const Request& request) {
  answers_[request.entry.key] = true;
  if (request.reverses.empty()) return ledger_.push_back(request.entry);
  if (const auto charge = std::ranges::find(ledger_, request.reverses, &Entry::key); charge != ledger_.end())
    ++charge->reversals;
}

void FakeProvider::apply_late_calls() {
  const std::scoped_lock lock(mutex_);
  for (const auto& [key, request] : std::exchange(late_, {})) apply(request);
}

std::vector<FakeProvider::Entry> FakeProvider::ledger() const {
  const std::scoped_lock lock(mutex_);
  return ledger_;
}

std::int64_t FakeProvider::balance() const {
  std::int64_t sum = 0;
  for (const auto& entry : ledger()) sum += entry.amount * (1 - static_cast<std::int64_t>(entry.reversals));
  return sum;
}

std::size_t FakeProvider::requests() const {
  const std::scoped_lock lock(mutex_);
  return requests_;
}

std::vector<std::string> FakeProvider::violations(const std::function<SagaState(const std::string&)>& state_of) const {
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> found(dropped_.begin(), dropped_.end());
  std::map<std::string, std::string> key_by_request;
  std::map<std::string, SagaState> states;
  for (const auto& entry : ledger_) {
    const auto [saga, is_new] = states.try_emplace(entry.key.substr(0, entry.key.find(':')));
    if (is_new) saga->second = state_of(saga->first);
    const auto state = saga->second;
    std::ostringstream problem;
    if (const auto& first = key_by_request.try_emplace(entry.request, entry.key).first->second; first != entry.key)
      problem << "was applied twice, first under the key " << first;
    else if (entry.reversals > 1)
      problem << "was reversed " << entry.reversals << " times";
    else if (state != SagaState::completed && state != SagaState::cancelled)
      problem << "was applied, and its saga is " << state;
    else if (entry.is_charge && (entry.reversals > 0) != (state == SagaState::cancelled))
      problem << (entry.reversals > 0 ? "was reversed" : "was not reversed") << ", and its saga is " << state;
    if (!problem.str().empty()) found.push_back("'" + entry.request + "' (key " + entry.key + ") " + problem.str());
  }
  return found;
}

}  // namespace quadrille::testing
