// Sagas that are read from a participant's database, and from the archives of its retention.
#include "core/uuid.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "ports/history_store.hpp"
#include "postgres/postgres_store.hpp"
#include "replay/archive/writer.hpp"
#include "replay/cases/collect.hpp"
#include "replay/cases/expired_events.hpp"
#include "support/temporary_database.hpp"
#include "unit/rerun/parsed.hpp"

#include <gmock/gmock.h>

namespace quadrille::cases {
namespace {

class StoredSagas : public ::testing::Test {
 protected:
  StoredSagas() { source_.database_url = database_.owner_url(); }

  static TimePoint at(int second) { return TimePoint(std::chrono::seconds(1'700'000'000 + second)); }

  static Event happened(const std::string& saga, const std::string& key, std::uint64_t version, int second) {
    Event event;
    event.id = new_uuid();
    event.type = "test.Happened";
    event.source = "the database";  // as a HistoryClient calls the participant of a database
    event.subject = "evt.0.bank.account.Happened";
    event.stream = {"account", key};
    event.version = version;
    event.saga_id = saga;
    event.recorded_at = at(second);
    return event;
  }

  static std::string name_of(const Event& event) { return event.stream.key + std::to_string(event.version) + " "; }

  template <class Change>
  void commit(const Change& change) {
    const auto transaction = store_->begin();
    change(*transaction);
    transaction->commit();
  }

  void store(const std::vector<Event>& events) {
    for (const auto& event : events) commit([&](Transaction& one) { one.events().append(std::vector{event}); });
  }

  support::TemporaryDatabase database_;
  const std::unique_ptr<Store> store_ = postgres::connect({.url = database_.owner_url(), .application_name = "test"});
  traffic::Source source_;
};

TEST_F(StoredSagas, ComeWithTheirRecordsAndTheEventsThatTheirStepsSaw) {
  const std::array sagas{new_uuid(), new_uuid(), new_uuid()};
  const std::vector events{happened(sagas[0], "ann", 1, 1), happened(sagas[1], "ann", 2, 2),
                           happened(sagas[2], "ann", 3, 3), happened(sagas[2], "ann", 4, 4)};
  store(events);
  SagaFinder finder(source_);
  EXPECT_THAT(finder.find("ann"), ::testing::ElementsAre(sagas[2], sagas[1], sagas[0]));
  EXPECT_THAT(finder.find(events[1].id), ::testing::ElementsAre(sagas[1]));
  EXPECT_THAT(finder.find("\xff"), ::testing::IsEmpty());
  const auto collected = [&] {
    const auto one = collect(finder, sagas[1]);
    std::string text;
    for (const auto& event : one.event()) text += event.key() + std::to_string(event.version()) + " ";
    for (const auto& record : one.header().step_record()) text += record.step();
    return text;
  };
  EXPECT_EQ(collected(), "ann1 ann2 ");
  const auto silent = parsed<control::v1::StepRecord>(
      "participant: 'the database' step: 'Look' key: 'ann' version: 3 saga_id: '" + sagas[1] + "'");
  commit([&](Transaction& one) {
    one.history()->append(std::vector{HistoryStore::Record{sagas[1], silent.SerializeAsString()}});
  });
  EXPECT_EQ(collected(), "ann1 ann2 ann3 Look");
  EXPECT_EQ(finder.stored_saga(sagas[2]).size(), 2U);
  EXPECT_THAT(finder.unavailable(), ::testing::IsEmpty());

  store({happened(sagas[1], "bob", 1, 5), happened(sagas[2], "bob", 2, 6), happened(sagas[2], "bob", 3, 7)});
  auto on_another_key = silent;
  on_another_key.set_key("bob");
  on_another_key.set_version(2);
  commit([&](Transaction& one) {
    one.history()->append(std::vector{HistoryStore::Record{sagas[1], on_another_key.SerializeAsString()}});
  });
  EXPECT_EQ(collected(), "ann1 ann2 ann3 bob1 bob2 LookLook");
}

TEST_F(StoredSagas, AreReadBeyondAPageUntilTheReaderStops) {
  const auto saga = new_uuid();
  std::vector<Event> events;
  for (std::uint64_t version = 1; version <= HistoryStore::page_rows + 2; ++version)
    events.push_back(happened(saga, "ann", version, 1));
  commit([&](Transaction& one) { one.events().append(events); });
  EXPECT_EQ(SagaFinder(source_).stream({"account", "ann"}).size(), events.size());
  const HistoryClient history(source_);
  std::uint64_t last = 0;
  const auto errors = history.read_stores({"the database", "away"}, [&](const Event& event) {
    EXPECT_EQ(event.version, ++last);
    return last <= HistoryStore::page_rows;
  });
  EXPECT_EQ(last, HistoryStore::page_rows + 1);
  EXPECT_THAT(errors, ::testing::ElementsAre(::testing::Pair("away", "away did not answer")));
}

TEST_F(StoredSagas, ThatHaveExpiredAreMergedFromTheArchivesOfRetention) {
  const embedded::TemporaryFolder folder;
  const auto archive = [&](const std::string& name, const std::string& source, const std::vector<Event>& events) {
    archive::Writer writer(folder.path() / name, parsed<casefile::v1::ArchiveHeader>("source: '" + source + "'"));
    for (const auto& event : events) writer.add(event);
    writer.finish();
  };
  archive("a.qarc", ExpiredEvents::archive_source,
          {happened("a", "ann", 1, 2), happened("c", "stored", 1, 3), happened("a", "ann", 2, 5)});
  archive("b.qarc", ExpiredEvents::archive_source, {happened("b", "bob", 1, 1), happened("b", "bob", 2, 4)});
  archive("c.qarc", "a stream", {happened("d", "eve", 1, 1)});
  commit([](Transaction& one) {
    one.sql("INSERT INTO quadrille.archived_keys SELECT quadrille.fingerprint(unnest('{ann,bob,eve}'::text[]))", {});
  });
  ExpiredEvents expired({folder.path()});
  EXPECT_THAT(expired.read_keys(HistoryClient(source_), {"the database", "away"}),
              ::testing::ElementsAre(::testing::Key("away")));
  const auto until = [&](int second) {
    std::string names;
    expired.read_until(at(second), [&](const Event& event) { names += name_of(event); });
    return names + "| missing " + std::to_string(expired.missing().at("the database"));
  };
  EXPECT_EQ(until(1), "bob1 | missing 2");
  EXPECT_EQ(until(4), "ann1 bob2 | missing 1");
  EXPECT_EQ(until(9), "ann2 | missing 1");
}

}  // namespace
}  // namespace quadrille::cases
