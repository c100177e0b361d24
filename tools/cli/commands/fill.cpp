#include "cli/commands/fill.hpp"

#include "replay/cases/expired_events.hpp"
#include "replay/cases/history_client.hpp"
#include "runtime/control/history_query.hpp"
#include "support/deployment/asker.hpp"
#include "support/deployment/durables.hpp"
#include "support/terminal/progress.hpp"
#include "support/terminal/table.hpp"
#include "support/throttle/throttle.hpp"

#include <future>
#include <iostream>
#include <list>
#include <sstream>

namespace quadrille::tool {
namespace {

/// Sends events to a read model in batches, each until it is applied, and stops at a stuck event.
class BackfillClient {
 public:
  struct Totals {
    std::uint64_t started = 0;
    std::uint64_t stuck = 0;
    std::uint64_t dropped = 0;
  };

  BackfillClient(const traffic::Source& source, std::string participant, const Person& person)
      : broker_(jetstream::connect(source.nats)), participant_(std::move(participant)), throttle_(source.rate) {
    batch_.set_who(person.name());
    batch_.set_why(person.why);
    batch_.mutable_backfill();
    static_cast<void>(send(batch_, 1));  // a participant that cannot be filled refuses now
  }

  /// False once an event is stuck.
  bool add(const Event& event) {
    constexpr std::size_t max_bytes = 256U << 10U;
    constexpr std::size_t max_open = 2;  // a step may wait for an event of the next batch
    auto wire = runtime::to_wire(event);
    const auto size = wire.ByteSizeLong();
    if (bytes_ + size > max_bytes || (throttle_.rate() > 0 && read_ % throttle_.rate() == 0)) flush(max_open);
    if (totals_.stuck > 0) return false;
    bytes_ += size;
    *batch_.mutable_backfill()->add_event() = std::move(wire);
    throttle_.pace(1);
    progress_.at(++read_);
    return true;
  }

  Totals finish() {
    flush(0);
    return sending_.valid() ? sending_.get() : totals_;
  }

 private:
  /// The next batch is read while this one is applied.
  void flush(std::size_t max_open) {
    if (sending_.valid()) totals_ = sending_.get();
    if (totals_.stuck > 0) return;
    open_.push_back(batch_);
    batch_.mutable_backfill()->clear_event();
    bytes_ = 0;
    sending_ = std::async(std::launch::async, &BackfillClient::send_open, this, max_open, totals_);
  }

  Totals send_open(std::size_t max_open, Totals totals) {
    for (int round = 1;; std::this_thread::sleep_for(std::chrono::milliseconds(50) * std::min(round++, 20))) {
      open_.remove_if([&](const control::v1::Ask& batch) {
        const auto state = send(batch, 60);
        totals.started += state.started();
        totals.stuck += state.stuck();
        totals.dropped += state.unfinished() == 0 ? state.dropped() : 0;
        return state.unfinished() == 0;
      });
      if (open_.size() <= max_open || totals.stuck > 0) return totals;
      if (round == 20) std::cerr << "note: a step of " + participant_ + " waits or is retried; its log says why\n";
    }
  }

  /// Further tries outlast a restart of the participant.
  [[nodiscard]] control::v1::BackfillState send(const control::v1::Ask& batch, int tries) const {
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) try {
        const auto answer = asking::Asker(*broker_).ask(participant_, batch, std::chrono::seconds(10));
        if (answer.has_backfill()) return answer.backfill();
        if (answer.failure().kind() != control::v1::Failure::UNAVAILABLE) tries = 1;
        throw Error(Disposition::retry, "cannot fill " + participant_ + ": " + answer.failure().text());
      } catch (const Error&) {
        if (--tries == 0) throw;
      }
  }

  const std::unique_ptr<Broker> broker_;
  const std::string participant_;
  Throttle throttle_;
  terminal::Progress progress_{"events"};
  control::v1::Ask batch_;
  std::size_t bytes_ = 0;
  std::uint64_t read_ = 0;
  Totals totals_;
  std::list<control::v1::Ask> open_;  ///< the batches that are not applied yet; `sending_` owns them while it runs
  std::future<Totals> sending_;
};

/// A consumer is named PARTICIPANT-CONTEXT-PARTITION, and a context has the name of its publisher.
std::set<std::string> publishers_for(const traffic::Source& source, const std::string& participant) {
  auto consumers = deploy::durables(jetstream::ServerApi(source.nats));
  std::set<std::string> names;
  for (const auto& consumer : consumers[participant])
    names.insert(consumer.name.substr(0, consumer.name.rfind('-')).substr(participant.size() + 1));
  if (names.empty()) throw std::runtime_error("NATS lists no consumers of " + participant + "; start it");
  std::erase_if(names, [&](const auto& name) { return name.ends_with("_" + participant); });  // its own imports
  return names;
}

}  // namespace

int fill_read_model(const traffic::Source& source, const std::string& participant,
                    const std::vector<std::filesystem::path>& archives, const Person& person) {
  const cases::HistoryClient history(source);
  auto client = std::make_unique<BackfillClient>(source, participant, person);
  const auto publishers = publishers_for(source, participant);
  const auto add = [&](const Event& event) { return client->add(event); };
  cases::ExpiredEvents expired(archives);
  auto errors = expired.read_keys(history, publishers);
  errors.merge(history.read_stores(publishers, [&](const Event& event) {
    expired.read_until(event.recorded_at, add);
    return add(event);
  }));
  expired.read_until(TimePoint::max(), add);
  errors.merge(expired.read_keys(history, publishers));  // retention may have run in the meantime
  const auto totals = client->finish();
  client.reset();

  std::ostringstream lacks;
  for (const auto& [publisher, error] : errors)
    lacks << "  the event store of " << publisher << " was not read to its end: " << error << "\n";
  for (const auto& [publisher, count] : expired.missing())
    lacks << "  aggregates of " << publisher << " in archives that were not read: " << count
          << "; pass the folder of `quadrille archive expire` with --archive\n";
  if (totals.stuck > 0)
    lacks << "  an event is stuck; see `quadrille parked list --participant " << participant << "`\n";
  if (totals.dropped > 0)
    lacks << "  events that `quadrille archive expire` has declared handled: " << totals.dropped
          << "; unless a fill had ended before that, start again with an empty database\n";
  if (!lacks.str().empty()) {
    std::cerr << terminal::printable_lines("quadrille: " + participant + " is not complete:\n" + lacks.str())
              << "Run this command again afterwards. It skips the events that are applied.\n";
    return 1;
  }
  std::cout << participant << " has applied the whole history; events added now: " << totals.started << "\n";
  return 0;
}

}  // namespace quadrille::tool
