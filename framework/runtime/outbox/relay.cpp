#include "runtime/outbox/relay.hpp"

#include "core/contained.hpp"
#include "core/envelope.hpp"
#include "quadrille/error.hpp"
#include "runtime/common/fault_point.hpp"
#include "runtime/exports/exporter.hpp"
#include "runtime/outbox/polling_source.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>

namespace quadrille::runtime {
namespace {

constexpr std::chrono::milliseconds between_tries{10};
constexpr std::chrono::milliseconds between_failures{100};
constexpr std::chrono::milliseconds between_lease_looks{200};
/// What this process records faster than the broker takes it waits in the outbox, not in memory.
constexpr std::size_t most_offered = 5'000;
constexpr std::size_t most_offered_bytes = 8U << 20U;
constexpr std::size_t streams_remembered = 10'000;

}  // namespace

Relay::Relay(Store& store, OutboxSource& source, Broker& broker, const LeaseKeeper& leases, const Clock& clock,
             const telemetry::Log& log, Stopper& stopper, Settings settings)
    : store_(store),
      source_(source),
      broker_(broker),
      leases_(leases),
      clock_(clock),
      log_(log),
      stopper_(stopper),
      settings_(settings),
      newest_(streams_remembered) {
  source_.on_more([this] { ring(); });
  if (settings_.drive == Drive::steps) return;
  if (settings_.exporter != nullptr) exports_.start([this] { return run_exports(); });
  const auto report = [this](const std::string& reason) { log_.error("relay: " + reason); };
  worker_ = contained_thread([this](const std::stop_token& stopping) { run(stopping); }, report);
  listener_ = contained_thread([this](const std::stop_token& stopping) { listen(stopping); }, report);
}

Relay::~Relay() {
  listener_.request_stop();
  end_work();
}

void Relay::end_work() {
  worker_.request_stop();
  exports_.stop();
  if (worker_.joinable()) worker_.join();
  source_.release();
}

void Relay::offer(std::vector<Outbox::Entry> recorded) {
  if (recorded.empty()) return;
  if (!leases_.held(lease_name)) {
    store_.ring();
    return;
  }
  const std::scoped_lock lock(mutex_);
  offered_bytes_ = (offered_.empty() ? 0 : offered_bytes_) + Outbox::bytes_of(recorded);
  if (offered_.size() + recorded.size() > most_offered || offered_bytes_ > most_offered_bytes)
    rung_ = true;
  else
    std::ranges::move(recorded, std::back_inserter(offered_));
  bell_.notify_all();
}

void Relay::ring() {
  const std::scoped_lock lock(mutex_);
  rung_ = true;
  bell_.notify_all();
}

bool Relay::drain(std::chrono::milliseconds longest) {
  const auto end = std::chrono::steady_clock::now() + longest;
  end_work();
  PollingSource rest(store_);  // whatever the source has seen of it, the outbox has all that is left
  try {
    while (std::chrono::steady_clock::now() < end) {
      const auto lease = leases_.held(lease_name);
      if (!lease || !remove(*lease)) break;
      if (pass(rest)) continue;
      if (failures_ == 0 && published_.empty()) break;  // empty
      std::this_thread::sleep_for(between_tries);       // the broker is away
    }
    while (settings_.exporter != nullptr && std::chrono::steady_clock::now() < end && settings_.exporter->publish_due())
      continue;
    return rest.take(1).empty();
  } catch (const Error& error) {
    log_.warn(std::string("outbox not drained; publishing resumes at the next start: ") + error.what());
    return false;
  }
}

void Relay::run(const std::stop_token& stopping) {
  while (!stopping.stop_requested()) {
    const auto pause = step();
    if (!pause) return;
    if (pause->count() > 0) wait(stopping, *pause);
  }
  try {  // else the next relay publishes it again
    if (const auto lease = leases_.held(lease_name)) remove(*lease);
  } catch (const Error& error) {
    log_.debug(std::string("relay, during shutdown: ") + error.what());
  }
}

std::optional<std::chrono::milliseconds> Relay::step() {
  settings_.beat();
  pause_ = {};
  try {
    auto pause = std::min(settings_.slow_poll, between_lease_looks);  // nobody rings when it becomes ours
    if (const auto lease = leases_.held(lease_name))
      pause = go_round(*lease);
    else
      forget();
    return std::min(pause, export_copies());
  } catch (const Error& error) {
    if (error.disposition() == Disposition::stop) {
      stopper_.stop_because(error.what());
      return std::nullopt;
    }
    log_.warn(std::string("relay: ") + error.what());
    return settings_.backoff.delay(++failures_);
  }
}

std::chrono::milliseconds Relay::export_copies() {
  auto* exporter = settings_.exporter;
  if (exporter == nullptr || settings_.drive == Drive::threads) return std::chrono::milliseconds::max();
  if (clock_.steady() >= next_export_ || exporter->expects_work()) {
    next_export_ = clock_.steady() + settings_.slow_poll;
    if (exporter->publish_due()) next_export_ = clock_.steady();
  }
  return std::max(std::chrono::milliseconds(0),
                  std::chrono::ceil<std::chrono::milliseconds>(next_export_ - clock_.steady()));
}

std::optional<Recurring::Pause> Relay::run_exports() {
  try {
    if (settings_.exporter->publish_due()) return Recurring::Pause(0);
  } catch (const Error& error) {
    if (error.disposition() == Disposition::stop) {
      stopper_.stop_because(error.what());
      return std::nullopt;
    }
    log_.debug(std::string("copies for external services: ") + error.what());  // the relay reports an outage
  }
  return settings_.slow_poll;
}

void Relay::note_rejected(const Event& event) {
  constexpr std::chrono::seconds until_next_try{10};
  if (!rejected_.contains(event.stream) && settings_.exporter != nullptr) settings_.exporter->report_rejected(event);
  if (rejected_.contains(event.stream) && clock_.steady() >= rejected_[event.stream])
    next_retries_ = clock_.steady() + std::chrono::seconds(2);
  ++rejections_;
  rejected_[event.stream] = clock_.steady() + until_next_try;
}

void Relay::forget() {
  rejected_.clear();
  published_.clear();
  newest_.clear();
  next_look_ = {};
  source_.release();
  const std::scoped_lock lock(mutex_);
  offered_.clear();
  rung_ = false;  // else nobody would wait until the lease is ours again, which begins with a look
}

std::chrono::milliseconds Relay::go_round(const Lease& lease) {
  publish_offered();
  const bool look = clock_.steady() >= next_look_;
  // Not at every look, for that waits meanwhile; but before a source could have nothing but these to give.
  if (!published_.empty() && (published_.size() >= settings_.batch || clock_.steady() >= next_removal_)) {
    if (!remove(lease)) {
      forget();  // fenced: the new owner goes on
      return between_lease_looks;
    }
    next_removal_ = clock_.steady() + between_tries;
  }
  if (look) {
    const bool is_wanted = std::exchange(next_look_, {}) == std::chrono::steady_clock::time_point{} || failures_ > 0;
    if ((is_wanted || !store_.outlook().is_idle) && pass(source_)) return std::chrono::milliseconds(0);
    next_look_ = clock_.steady() + (failures_ > 0 ? settings_.backoff.delay(failures_) : settings_.slow_poll);
  }
  const auto next = published_.empty() ? next_look_ : std::min(next_look_, next_removal_);
  return std::max(std::chrono::milliseconds(1), std::chrono::ceil<std::chrono::milliseconds>(next - clock_.steady()));
}

void Relay::publish_offered() {
  std::vector<Outbox::Entry> offered;
  {
    const std::scoped_lock lock(mutex_);
    offered = std::exchange(offered_, {});
    if (std::exchange(rung_, false)) next_look_ = {};
  }
  std::vector<Outbox::Entry> next;
  std::map<StreamName, std::uint64_t> before;  // of what is among them
  for (auto& entry : offered) {
    const auto* newest = newest_.find(entry.event.stream);
    auto& last = before.try_emplace(entry.event.stream, newest == nullptr ? 0 : *newest).first->second;
    if (entry.event.version <= last) continue;  // the source was faster
    if (entry.event.version != last + 1) {
      next_look_ = {};  // somebody else has recorded the one before it
      continue;
    }
    last = entry.event.version;
    next.push_back(std::move(entry));
  }
  if (next.empty()) return;
  const auto asked = next.size();
  if (publish(std::move(next), source_) < asked) next_look_ = {};
}

void Relay::listen(const std::stop_token& stopping) {
  // Other processes of this participant ring when they commit; only the active relay cares.
  constexpr std::chrono::milliseconds between_looks_at_stopping{100};
  while (!stopping.stop_requested()) {
    try {
      if (store_.await_ring(between_looks_at_stopping) && leases_.held(lease_name)) ring();
    } catch (const Error& error) {
      log_.debug(std::string("cannot receive notifications from other processes, polling instead: ") + error.what());
      std::unique_lock lock(mutex_);
      bell_.wait_for(lock, stopping, settings_.slow_poll, [] { return false; });
    }
  }
}

void Relay::wait(const std::stop_token& stopping, std::chrono::milliseconds longest) {
  std::unique_lock lock(mutex_);
  // What the broker does not take holds up nothing else; but while it takes nothing, not every commit is a new try.
  const auto least = std::min(longest, goes_through_ ? pause_ : between_failures);
  bell_.wait_for(lock, stopping, least, [] { return false; });
  bell_.wait_for(lock, stopping, longest - least, [this] { return rung_ || !offered_.empty(); });
}

std::vector<Outbox::Entry> Relay::take_beside_rejected() {
  const auto now = clock_.steady();
  // A page may end before some of the retried streams, so none is tried twice until all of them have had their turn.
  if (std::ranges::all_of(rejected_, [this](const auto& entry) { return entry.second >= round_began_; }))
    round_began_ = now;
  std::vector<StreamName> retried;
  std::vector<StreamName> skipped;
  for (const auto& [stream, next_try] : rejected_)
    (next_try < round_began_ && now >= next_retries_ && retried.size() < settings_.batch ? retried : skipped)
        .push_back(stream);
  auto entries = store_.begin()->outbox().oldest_except(skipped, settings_.batch);
  if (!Outbox::is_full(entries, settings_.batch))  // one that has left the outbox has had its turn too
    for (const auto& stream : retried) rejected_[stream] = now;
  return entries;
}

bool Relay::pass(OutboxSource& source) {
  constexpr std::size_t most_in_a_hurry = 100'000;  // a full stream rejects every event
  if (settings_.exporter != nullptr) settings_.exporter->adopt_outbox();
  // Rejected events stay at the head of the outbox, and can fill the queue of the log.
  auto entries = rejected_.empty() ? source.take(settings_.batch) : take_beside_rejected();
  const bool there_may_be_more = Outbox::is_full(entries, settings_.batch);
  const auto rejections_before = rejections_;
  std::vector<std::uint64_t> known;
  for (const auto& entry : entries)
    if (published_.contains(entry.position)) known.push_back(entry.position);
  std::erase_if(entries, [this](const auto& entry) { return published_.contains(entry.position); });
  source.settle(known);
  const auto asked = entries.size();
  const auto stored = publish(std::move(entries), source);
  if (there_may_be_more) next_removal_ = {};  // or the next look would find only these
  failures_ = asked == 0 || stored > 0 ? 0 : failures_ + 1;
  const bool has_skipped = rejections_ > rejections_before && rejected_.size() < most_in_a_hurry;
  return (stored > 0 && stored < asked) || (there_may_be_more && (stored > 0 || has_skipped || !known.empty()));
}

bool Relay::remove(const Lease& lease) {
  if (published_.empty()) return true;
  std::vector<std::uint64_t> positions;
  for (const auto& [position, key] : published_) positions.push_back(position);
  const auto removed = store_.remove_published(positions, lease, leases_.owner());
  if (!removed) return false;
  if (settings_.exporter != nullptr && settings_.exporter->expects_work()) exports_.wake();
  for (const auto position : *removed) {
    const auto entry = published_.extract(position);
    fault_point(FaultPoint::removed, [&](const auto& key) { return entry.mapped() == key; });
  }
  return true;
}

std::size_t Relay::publish(std::vector<Outbox::Entry> entries, OutboxSource& source) {
  const bool asked = !entries.empty();
  // Waves: the first event of every stream, then the second of those whose first is stored, and so on.
  std::map<StreamName, std::vector<Outbox::Entry*>> streams;
  for (auto& entry : entries) streams[entry.event.stream].push_back(&entry);
  std::vector<std::uint64_t> stored;
  for (std::size_t wave = 0; !streams.empty(); ++wave) {
    std::vector<Message> messages;
    std::vector<std::map<StreamName, std::vector<Outbox::Entry*>>::iterator> senders;
    for (auto stream = streams.begin(); stream != streams.end();) {
      if (wave >= stream->second.size()) {
        stream = streams.erase(stream);
        continue;
      }
      messages.push_back(to_message(stream->second[wave]->event));
      messages.back().subject = layout_.load().route(messages.back().subject, stream->first.key);
      senders.push_back(stream++);
    }
    if (messages.empty()) break;
    const auto sent = clock_.steady();
    const auto answers = broker_.publish(messages);
    if (wave == 0 && std::ranges::all_of(answers, [](Published answer) { return answer == Published::stored; })) {
      const auto pause = pace_.after(clock_.steady() - sent, messages.size());
      // While events come one by one, a pause would gather nothing.
      if (messages.size() > 1) pause_ = std::chrono::floor<std::chrono::milliseconds>(pause);
    }
    for (std::size_t i = 0; i < answers.size(); ++i) {
      auto& [position, event] = *senders[i]->second[wave];
      if (answers[i] == Published::refused)
        throw Error(Disposition::stop, "the broker forbids participant " + event.source + " to publish " +
                                           event.subject + "; grant it publish permission for evt.*." + event.source +
                                           ".>");
      if (answers[i] == Published::rejected) note_rejected(event);
      if (answers[i] != Published::stored) {
        streams.erase(senders[i]);  // unknown: nothing newer of this stream before it
        continue;
      }
      if (published_.empty()) next_removal_ = clock_.steady() + settings_.until_removal;
      fault_point(FaultPoint::published, [&](const auto& key) { return event.stream.key == key; });
      stored.push_back(position);
      rejected_.erase(event.stream);
      newest_.put(event.stream, event.version);
      published_.emplace(position, event.stream.key);
    }
  }
  source.settle(stored);
  if (asked) goes_through_ = !stored.empty();
  return stored.size();
}

}  // namespace quadrille::runtime
