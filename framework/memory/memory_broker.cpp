#include "memory/memory_broker.hpp"

#include "quadrille/error.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace quadrille::memory {
namespace {

/// `*` is one token, `>` all that follow.
bool matches(std::string_view filter, std::string_view subject) {
  std::size_t at = 0;
  for (const char wanted : filter) {
    if (wanted == '>') return at < subject.size();
    if (wanted == '*')
      at = std::min(subject.find('.', at), subject.size());
    else if (at == subject.size() || subject[at++] != wanted)
      return false;
  }
  return at == subject.size();
}

void same_or_refuse(const std::string& name, const std::string& field, const std::string& wanted,
                    const std::string& found) {
  if (wanted != found)
    throw Error(Disposition::stop, "consumer " + name + " does not match the contract and the settings:\n  " + field +
                                       ": wanted " + wanted + ", found " + found);
}

}  // namespace

class MemoryReceiver final : public Receiver {
 public:
  explicit MemoryReceiver(MemoryBroker& broker) : broker_(broker) {}

  void listen(std::vector<std::string> consumers) override { consumers_ = std::move(consumers); }

  [[nodiscard]] std::vector<Delivery> receive(std::size_t most, std::chrono::milliseconds longest) override {
    const auto end = std::chrono::steady_clock::now() + longest;  // a real wait, whatever the broker's clock says
    std::unique_lock lock(broker_.mutex_);
    std::vector<Delivery> deliveries;
    for (;;) {
      for (const auto& consumer : consumers_)
        for (Delivery delivery;
             broker_.busy_.contains(consumer) && deliveries.size() < most && broker_.next_delivery(consumer, delivery);)
          deliveries.push_back(std::move(delivery));
      const auto now = std::chrono::steady_clock::now();
      if (!deliveries.empty() || now >= end) return deliveries;
      // Wakes for what becomes due for redelivery, too.
      broker_.published_.wait_until(lock, std::min(end, now + std::chrono::milliseconds(5)));
    }
  }

  void ack(std::span<const Delivery> deliveries) override {
    broker_.reached(MemoryBroker::Moment::before_ack);
    {
      const std::scoped_lock lock(broker_.mutex_);
      forget(deliveries);
    }
    broker_.reached(MemoryBroker::Moment::after_ack);
  }

  void keep(std::span<const Delivery> deliveries) override {
    const std::scoped_lock lock(broker_.mutex_);
    for (const auto& delivery : deliveries) {
      auto& durable = broker_.durables_.at(delivery.consumer);
      if (const auto place = durable.unacked.find(delivery.sequence); place != durable.unacked.end())
        place->second = broker_.clock_.steady() + durable.spec.ack_wait;
    }
  }

  void give_back(std::span<const Delivery> deliveries) override {
    const std::scoped_lock lock(broker_.mutex_);
    for (const auto& delivery : deliveries) {
      auto& durable = broker_.durables_.at(delivery.consumer);
      if (const auto place = durable.unacked.find(delivery.sequence); place != durable.unacked.end())
        place->second = broker_.clock_.steady();
    }
    ++broker_.changes_;
    broker_.published_.notify_all();
  }

 private:
  void forget(std::span<const Delivery> deliveries) {
    ++broker_.changes_;
    for (const auto& delivery : deliveries) {
      if (broker_.acks_to_lose_ > 0) {
        --broker_.acks_to_lose_;
        continue;
      }
      auto& durable = broker_.durables_.at(delivery.consumer);
      durable.unacked.erase(delivery.sequence);
      if (durable.unacked.empty() && durable.again.empty() && durable.fresh.empty())
        broker_.busy_.erase(delivery.consumer);
    }
  }

  MemoryBroker& broker_;
  std::vector<std::string> consumers_;
};

void MemoryBroker::ensure(const Topology& topology) {
  const std::scoped_lock lock(mutex_);
  stream_ = topology.stream;
  for (const auto& spec : topology.consumers) {
    const auto there = durables_.find(spec.name);
    if (there == durables_.end()) {
      const std::uint64_t first = spec.from_beginning  ? 1
                                  : spec.since.empty() ? messages_.size() + 1
                                                       : std::stoull(spec.since);
      auto& durable = durables_[spec.name] = {spec, {}, {}, {}, {}, first};
      for (auto sequence = first; sequence <= messages_.size(); ++sequence) offer(durable, sequence);
      continue;
    }
    const auto& found = there->second.spec;
    same_or_refuse(spec.name, "filter_subject", spec.filter, found.filter);
    same_or_refuse(spec.name, "ack_wait", std::to_string(spec.ack_wait.count()),
                   std::to_string(found.ack_wait.count()));
  }
}

std::vector<Published> MemoryBroker::publish(std::span<const Message> messages) {
  reached(Moment::before_publish);
  const auto answers = store(messages);
  reached(Moment::after_publish);
  return answers;
}

std::vector<Published> MemoryBroker::store(std::span<const Message> messages) {
  const std::scoped_lock lock(mutex_);
  ++changes_;
  std::vector<Published> answers;
  for (const auto& message : messages) {
    if (ids_.insert(message.headers.at("Nats-Msg-Id")).second) {
      messages_.push_back(message);
      for (auto& [name, durable] : durables_) offer(durable, messages_.size());
    }
    answers.push_back(answers_to_lose_ > 0 ? Published::unknown : Published::stored);
    answers_to_lose_ -= answers_to_lose_ > 0 ? 1 : 0;
  }
  published_.notify_all();
  return answers;
}

std::unique_ptr<Receiver> MemoryBroker::receiver() { return std::make_unique<MemoryReceiver>(*this); }

std::unique_ptr<Serving> MemoryBroker::serve(const std::string& subject, const std::string& group, Answerer answer) {
  return switchboard_.serve(subject, group, std::move(answer));
}

std::vector<std::string> MemoryBroker::ask(const std::string& subject, const std::string& question, std::size_t enough,
                                           std::chrono::milliseconds longest) {
  return switchboard_.ask(subject, question, enough, longest);
}

std::vector<ConsumerProgress> MemoryBroker::progress(std::span<const std::string> consumers) {
  const std::scoped_lock lock(mutex_);
  std::vector<ConsumerProgress> all;
  for (const auto& name : consumers) {
    const auto found = durables_.find(name);
    if (found == durables_.end()) continue;
    const auto& durable = found->second;
    ConsumerProgress progress{.name = name,
                              .pending = durable.fresh.size(),
                              .unacknowledged = durable.unacked.size(),
                              .since = std::to_string(durable.since)};
    for (const auto& [sequence, count] : durable.deliveries) {
      progress.delivered = sequence;
      if (durable.unacked.contains(sequence)) progress.redelivered += count > 1 ? 1 : 0;
      if (durable.unacked.empty() || sequence < durable.unacked.begin()->first) progress.ack_floor = sequence;
    }
    all.push_back(std::move(progress));
  }
  return all;
}

void MemoryBroker::offer(Durable& durable, std::uint64_t sequence) {
  if (!matches(durable.spec.filter, messages_[sequence - 1].subject)) return;
  durable.fresh.push_back(sequence);
  busy_.insert(durable.spec.name);
}

bool MemoryBroker::next_delivery(const std::string& consumer, Delivery& delivery) {
  auto& durable = durables_.at(consumer);
  const auto now = clock_.steady();
  std::uint64_t sequence = 0;
  if (!durable.again.empty()) {
    sequence = durable.again.front();
    durable.again.erase(durable.again.begin());
  } else if (const auto due =
                 std::ranges::find_if(durable.unacked, [&](const auto& place) { return place.second <= now; });
             due != durable.unacked.end()) {
    sequence = due->first;
  } else if (!durable.fresh.empty() &&
             durable.unacked.size() < static_cast<std::size_t>(durable.spec.max_ack_pending)) {
    sequence = durable.fresh.front();
    durable.fresh.pop_front();
  }
  if (sequence == 0) return false;
  ++changes_;
  const auto fate = fates_ ? fates_(consumer, messages_[sequence - 1]) : Fate{};
  durable.unacked[sequence] = now + fate.lost.value_or(durable.spec.ack_wait);
  if (fate.lost) {
    ++durable.deliveries[sequence];
    return next_delivery(consumer, delivery);
  }
  if (fate.twice) durable.again.push_back(sequence);
  delivery = {messages_[sequence - 1], consumer, sequence, ++durable.deliveries[sequence], std::to_string(sequence),
              durable.fresh.size()};
  return true;
}

void MemoryBroker::delete_durable(const std::string& consumer) {
  const std::scoped_lock lock(mutex_);
  durables_.erase(consumer);
  busy_.erase(consumer);
}

void MemoryBroker::decide_fates(Fates fates) {
  const std::scoped_lock lock(mutex_);
  fates_ = std::move(fates);
}

std::uint64_t MemoryBroker::changes() const {
  const std::scoped_lock lock(mutex_);
  return changes_;
}

bool MemoryBroker::Durable::has_something_at(Time now) const {
  return !fresh.empty() || !again.empty() ||
         std::ranges::any_of(unacked, [now](const auto& place) { return place.second <= now; });
}

bool MemoryBroker::has_delivery_for(std::string_view beginning) const {
  const std::scoped_lock lock(mutex_);
  for (auto name = busy_.lower_bound(beginning); name != busy_.end() && name->starts_with(beginning); ++name)
    if (durables_.at(*name).has_something_at(clock_.steady())) return true;
  return false;
}

std::optional<std::chrono::steady_clock::time_point> MemoryBroker::next_redelivery() const {
  const std::scoped_lock lock(mutex_);
  std::optional<Time> next;
  for (const auto& name : busy_)
    for (const auto& [sequence, due] : durables_.at(name).unacked) next = std::min(next.value_or(due), due);
  return next;
}

std::vector<Message> MemoryBroker::messages() const {
  const std::scoped_lock lock(mutex_);
  return messages_;
}

void MemoryBroker::lose_answers(std::size_t count) {
  const std::scoped_lock lock(mutex_);
  answers_to_lose_ = count;
}

void MemoryBroker::lose_acks(std::size_t count) {
  const std::scoped_lock lock(mutex_);
  acks_to_lose_ = count;
}

void MemoryBroker::redeliver_in_reverse() {
  const std::scoped_lock lock(mutex_);
  for (auto& [name, durable] : durables_) {
    durable.again.clear();
    for (auto place = durable.unacked.rbegin(); place != durable.unacked.rend(); ++place)
      durable.again.push_back(place->first);
  }
  published_.notify_all();
}

void MemoryBroker::repeat_all(const std::string& consumer) {
  const std::scoped_lock lock(mutex_);
  auto& durable = durables_.at(consumer);
  for (const auto& [sequence, count] : durable.deliveries) durable.again.push_back(sequence);
  busy_.insert(consumer);
  published_.notify_all();
}

void MemoryBroker::misdeliver(const std::string& consumer) {
  const std::scoped_lock lock(mutex_);
  durables_.at(consumer).again.push_back(messages_.size());
  busy_.insert(consumer);
  published_.notify_all();
}

}  // namespace quadrille::memory
