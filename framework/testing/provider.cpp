#include "quadrille/testing/provider.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <sstream>

namespace quadrille::testing {

void FakeProvider::inject(Faults faults) {
  const std::scoped_lock lock(mutex_);
  faults_ = std::move(faults);
}

bool FakeProvider::charge(const std::string& key, const std::string& request, std::int64_t amount) {
  return !create_charge(key, request, amount).empty();
}

std::string FakeProvider::create_charge(const std::string& key, const std::string& request, std::int64_t amount) {
  return receive({{key, request, amount, true}});
}

void FakeProvider::limit(const Limits& limits) {
  const std::scoped_lock lock(mutex_);
  limits_ = limits;
}

void FakeProvider::advance(std::chrono::milliseconds length) {
  const std::scoped_lock lock(mutex_);
  age_ += length;
}

void FakeProvider::refund(const std::string& key, const std::string& charge_id) {
  check_refund(charge_id, std::nullopt);
  receive({{key, "refund " + charge_id}, charge_id});
}

void FakeProvider::check_refund(const std::string& charge_id, std::optional<std::int64_t> amount) {
  const std::scoped_lock lock(mutex_);
  const auto charge =
      std::ranges::find_if(ledger_, [&](const Entry& entry) { return entry.is_charge && entry.id == charge_id; });
  if (charge == ledger_.end())
    throw Error(Disposition::park, "the provider has no charge with the id '" + charge_id + "'");
  if (amount && *amount != charge->amount)
    throw Error(Disposition::park, "the refund of " + charge_id + " has the amount " + std::to_string(*amount) +
                                       ", and the charge has " + std::to_string(charge->amount));
}

void FakeProvider::send(const std::string& key, const std::string& request) { receive({{key, request}}); }

void FakeProvider::reverse(const std::string& key, const std::string& charge_key) {
  if (const std::scoped_lock lock(mutex_); limits_ && limits_->refunds_by_id)
    throw Error(Disposition::park, "the provider refunds only by the id of a charge");
  receive({{key, "reverse " + charge_key}, charge_key});
}

std::string FakeProvider::receive(const Request& request) {
  const auto& key = request.entry.key;
  const auto& text = request.entry.request;
  const std::scoped_lock lock(mutex_);
  ++requests_;
  const auto fault = faults_ ? faults_(key, text) : Fault::none;
  if (fault == Fault::lose_request) throw Unknown(text);
  const auto limits = limits_.value_or(Limits{});
  if (limits.max_key_length > 0 && key.size() > limits.max_key_length) {
    const auto refusal = "the provider refuses a key of " + std::to_string(key.size()) + " characters";
    dropped_.insert(refusal);
    throw Error(Disposition::park, refusal);
  }
  if (const auto late = late_.extract(key)) apply(late.mapped());
  const auto now = age_ + (clock_ ? clock_() : std::chrono::milliseconds());
  auto& known = keys_.try_emplace(key, Key{text, now}).first->second;
  if (limits.key_lifetime && now - known.since >= *limits.key_lifetime && !known.is_looked_up) known = {text, now};
  known.recorded = request.recorded;
  if (known.request != text && limits.compares_requests)
    throw Error(Disposition::park,
                "the provider refuses '" + text + "', because '" + known.request + "' has the same key");
  if (known.request != text)
    dropped_.insert("'" + text + "' was dropped, because '" + known.request + "' has the same key " + key);
  if (!known.answer) {
    known.has_failed = limits.repeats_errors && fault == Fault::lose_answer;
    if (fault == Fault::apply_late)
      late_.emplace(key, request);
    else if (fault == Fault::decline && request.entry.is_charge)
      known.answer = "";
    else
      apply(request);
  }
  if (fault == Fault::lose_answer || fault == Fault::apply_late || (known.has_failed && !known.is_looked_up))
    throw Unknown(text);
  return known.answer.value_or("");
}

void FakeProvider::apply(const Request& request) {
  auto entry = request.entry;
  entry.id = (entry.is_charge ? "ch_" : "op_") + std::to_string(ledger_.size() + 1);
  keys_.at(entry.key).answer = entry.id;
  if (request.reverses.empty()) return ledger_.push_back(std::move(entry));
  const auto is_meant = [&](const Entry& other) {
    return other.key == request.reverses || other.id == request.reverses;
  };
  if (const auto charge = std::ranges::find_if(ledger_, is_meant); charge != ledger_.end()) ++charge->reversals;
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
    if (written_off_.contains(entry.key)) continue;
    const auto [saga, is_new] = states.try_emplace(entry.key.substr(0, entry.key.find(':')));
    if (is_new) saga->second = state_of(saga->first);
    const auto state = saga->second;
    std::ostringstream problem;
    if (const auto [first, is_first] = key_by_request.try_emplace(entry.request, entry.key); !is_first)
      problem << "was applied twice, first under the key " << first->second;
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
