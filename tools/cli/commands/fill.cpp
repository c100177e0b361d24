#include "cli/commands/fill.hpp"

#include "core/key.hpp"
#include "core/sha256.hpp"
#include "replay/cases/history_client.hpp"
#include "runtime/control/history_query.hpp"
#include "support/deployment/asker.hpp"
#include "support/deployment/durables.hpp"
#include "support/terminal/progress.hpp"
#include "support/terminal/table.hpp"
#include "support/throttle/throttle.hpp"

#include <iostream>
#include <sstream>

namespace quadrille::tool {
namespace {

/// Sends events to a read model in batches, each until it is applied. It sends nothing after a stuck event.
class BackfillClient {
 public:
  BackfillClient(const traffic::Source& source, std::string participant, const Person& person)
      : broker_(jetstream::connect(source.nats)), participant_(std::move(participant)), throttle_(source.rate) {
    request_.set_who(person.name());
    request_.set_why(person.why);
    request_.mutable_backfill();
    flush();  // a participant that cannot be filled refuses now
  }

  /// False once an event is stuck.
  bool add(const Event& event) {
    constexpr std::size_t max_bytes = 256U << 10U;
    auto wire = runtime::to_wire(event);
    const auto size = wire.ByteSizeLong();
    if (bytes_ + size > max_bytes || (throttle_.rate() > 0 && read_ % throttle_.rate() == 0)) flush();
    bytes_ += size;
    *request_.mutable_backfill()->add_event() = std::move(wire);
    throttle_.pace(1);
    progress_.at(++read_);
    return totals_.stuck == 0;
  }

  struct Totals {
    std::uint64_t started = 0;
    std::uint64_t stuck = 0;
    std::uint64_t dropped = 0;
  };
  const Totals& flush() {
    for (; totals_.stuck == 0; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
      const auto state = send();
      totals_.started += state.started();
      totals_.stuck = state.stuck();
      totals_.dropped += state.unfinished() == 0 ? state.dropped() : 0;
      if (state.unfinished() == 0) break;
    }
    request_.mutable_backfill()->clear_event();
    bytes_ = 0;
    return totals_;
  }

 private:
  [[nodiscard]] control::v1::BackfillState send() const {
    for (int tries = 1;; ++tries, std::this_thread::sleep_for(std::chrono::seconds(1))) {
      const auto answer = asking::Asker(*broker_).ask(participant_, request_, std::chrono::minutes(1));
      if (answer.has_backfill()) return answer.backfill();
      if (answer.failure().kind() != control::v1::Failure::UNAVAILABLE || tries == 30)
        throw std::runtime_error("cannot fill " + participant_ + ": " + answer.failure().text());
    }
  }

  const std::unique_ptr<Broker> broker_;
  const std::string participant_;
  Throttle throttle_;
  terminal::Progress progress_{"events"};
  control::v1::Ask request_;
  std::size_t bytes_ = 0;
  std::uint64_t read_ = 0;
  Totals totals_;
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

std::set<std::uint64_t> archived_keys(const cases::HistoryClient& history, const std::string& publisher) {
  std::set<std::uint64_t> keys;
  control::v1::HistoryQuery query;
  query.set_archived_keys(true);
  for (auto page = history.ask(publisher, query); page.next() != 0; page = history.ask(publisher, query)) {
    keys.insert(page.archived_key().begin(), page.archived_key().end());
    query.set_after(page.next());
  }
  return keys;
}

}  // namespace

int fill_read_model(const traffic::Source& source, const std::string& participant,
                    const std::vector<std::filesystem::path>& archives, const Person& person) {
  const cases::HistoryClient history(source);
  auto client = std::make_unique<BackfillClient>(source, participant, person);
  const auto publishers = publishers_for(source, participant);
  // The stores come first: an archive may hold a copy of their events from before an erasure.
  const auto errors = history.read_stores(publishers, [&](const Event& event) { return client->add(event); });
  client->flush();
  std::map<std::string, std::set<std::uint64_t>> missing;  // the fingerprints of archived keys, by publisher
  for (const auto& publisher : publishers)
    if (!errors.contains(publisher)) missing[publisher] = archived_keys(history, publisher);
  for (const auto& path : archives)
    for (const auto& file : archive::files_at(path))
      archive::Archive(file).read({}, [&](const Event& event) {
        if (!missing.contains(event.source)) return;
        client->add(event);
        for (const auto& key : {event.stream.key, index_key(event.stream.key)})
          missing[event.source].erase(std::stoull(sha256(key).substr(0, 16), nullptr, 16));
      });
  const auto totals = client->flush();
  client.reset();

  std::ostringstream lacks;
  for (const auto& [publisher, error] : errors)
    lacks << "  the event store of " << publisher << " was not read to its end: " << error << "\n";
  for (const auto& [publisher, keys] : missing)
    if (!keys.empty())
      lacks << "  aggregates of " << publisher << " in archives that were not read: " << keys.size()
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
