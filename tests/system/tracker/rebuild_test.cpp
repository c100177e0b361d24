// Rebuilds: one that was interrupted goes on where it was, and none loses what the stream has forgotten.
#include "core/clock.hpp"
#include "core/envelope.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/session.hpp"
#include "support/temporary_database.hpp"
#include "tracker/projection/engine.hpp"
#include "tracker/projection/fold.hpp"
#include "tracker/store/schema.hpp"

#include <gtest/gtest.h>

namespace quadrille::tracker {
namespace {

Event event(int number) {
  Event one;
  one.id = "event-" + std::to_string(number);
  one.type = "test.Happened";
  one.source = "tester";
  one.subject = "evt.1.test.thing.Happened";
  one.stream = {"thing", std::to_string(number)};
  one.version = 1;
  one.saga_id = "saga-" + std::to_string(number);
  one.recorded_at = TimePoint(std::chrono::hours(490'000));
  return one;
}

class Rebuild : public ::testing::Test {
 protected:
  Rebuild() {
    settings_.nats = {.url = server_.url(), .client_name = "tracker"};
    settings_.database = {.url = database_.owner_url(), .application_name = "tracker"};
  }
  /// Each begins a saga.
  void publish(int events, int first = 0) const {
    const auto broker = jetstream::connect({.url = server_.url(), .client_name = "tester"});
    broker->ensure({});
    std::vector<Message> messages;
    for (int i = 0; i < events; ++i) messages.push_back(to_message(event(first + i)));
    for (const auto answer : broker->publish(messages)) ASSERT_EQ(answer, Published::stored);
  }
  void forget_before(std::uint64_t sequence) const {
    const jetstream::ServerApi api({.url = server_.url(), .client_name = "tester"});
    const auto answer = api.request({"$JS.API.STREAM.PURGE.EVT", {}, R"({"seq": )" + std::to_string(sequence) + "}"},
                                    std::chrono::seconds(60));
    ASSERT_TRUE(answer && answer->find("\"purged\"") != std::string::npos) << answer.value_or("nothing");
  }

  embedded::TemporaryFolder folder_;
  const embedded::NatsServer server_{{.folder = folder_.path()}};
  support::TemporaryDatabase database_;
  EngineSettings settings_;
  const telemetry::Log log_{"tracker", telemetry::Level::error, telemetry::Format::text};
  const SystemClock clock_;
};

TEST_F(Rebuild, ThatIsRequestedDuringAnotherFollowsIt) {
  publish(10);
  int unfinished = 0;
  {
    postgres::Pool pool(settings_.database);
    static_cast<void>(prepare(pool));
    unfinished = add_generation(pool);
  }
  Engine engine(settings_, clock_, log_);
  engine.rebuild(1);
  EXPECT_TRUE(embedded::await([&] { return engine.progress().generation > unfinished; }, std::chrono::seconds(120)));
}

TEST_F(Rebuild, ThatIsPacedLeavesTheLiveTablesUpToDateUntilItsLimitIsLifted) {
  int events = 3'000;  // more than a rebuild takes at once, so at one per second it would wait for 1,000 s at least
  publish(events);
  Engine engine(settings_, clock_, log_);
  const auto comes = [](const auto& condition) { return embedded::await(condition, std::chrono::seconds(120)); };
  const auto is_up_to_date = [&] { return std::cmp_equal(engine.progress().sequence, events); };
  ASSERT_TRUE(comes(is_up_to_date));
  engine.rebuild(1, 1);
  ASSERT_TRUE(comes([&] { return engine.progress().rebuild || engine.progress().generation > 1; }));
  for (int round = 0; round < 10; ++round) {
    publish(1, events++);
    ASSERT_TRUE(comes(is_up_to_date));
  }
  EXPECT_EQ(engine.progress().generation, 1);
  engine.rebuild(1);
  EXPECT_TRUE(comes([&] { return engine.progress().generation > 1; }));
}

TEST_F(Rebuild, KeepsWhatTheStreamHasForgotten) {
  constexpr int events = 100;
  publish(events);
  Engine engine(settings_, clock_, log_);
  const auto sagas = [&] {
    std::int64_t all = 0;
    for (const auto& [what, number] : engine.counts().by_state) all += number;
    return all;
  };
  const auto reaches = [&](int generation) {
    return embedded::await([&] { return engine.progress().generation == generation && sagas() == events; },
                           std::chrono::seconds(20));
  };
  ASSERT_TRUE(reaches(1));
  forget_before(61);
  engine.rebuild(1);
  ASSERT_TRUE(reaches(2));
  forget_before(events + 1);  // nothing is left to be read
  engine.rebuild(1);
  EXPECT_TRUE(reaches(3));
  EXPECT_EQ(engine.progress().rebuild_error, "");
}

TEST_F(Rebuild, GoesOnWhereItWasUnlessTheProgramFoldsOtherwise) {
  constexpr int events = 3'000;  // more than a rebuild takes at once
  publish(events);
  const auto& settings = settings_;
  postgres::Pool pool(settings.database);
  ASSERT_EQ(prepare(pool), 1);
  ASSERT_EQ(unfinished_generation(pool, 1), std::nullopt);
  const auto generation = add_generation(pool);
  Choreographies choreographies;
  std::uint64_t interrupted_at = 0;
  {
    Fold begun(settings, std::make_shared<Tables>(settings.database, generation), choreographies, nullptr);
    ASSERT_TRUE(embedded::await([&] { return begun.step(std::chrono::milliseconds(100), TimePoint{}); },
                                std::chrono::seconds(20)));
    interrupted_at = begun.position().sequence;
  }
  ASSERT_GT(interrupted_at, 0U);
  ASSERT_LT(interrupted_at, static_cast<std::uint64_t>(events));
  {
    postgres::Session another_program(pool);
    static_cast<void>(another_program.run_once("UPDATE tracker.generation SET fold_format = fold_format + 1", {}));
    another_program.commit();
  }
  ASSERT_EQ(unfinished_generation(pool, 1), std::nullopt) << "it folds otherwise";
  {
    postgres::Session this_program(pool);
    static_cast<void>(this_program.run_once("UPDATE tracker.generation SET fold_format = fold_format - 1", {}));
    this_program.commit();
  }
  ASSERT_EQ(unfinished_generation(pool, 1), generation);

  const Engine engine(settings, clock_, log_);
  ASSERT_TRUE(embedded::await([&] { return engine.progress().generation == generation; }, std::chrono::seconds(60)));
  // Had it begun anew, there would be no rebuild at all now, and generation 1 would be served.
  EXPECT_TRUE(embedded::await([&] { return engine.progress().sequence == static_cast<std::uint64_t>(events); },
                              std::chrono::seconds(60)));
  EXPECT_FALSE(engine.progress().rebuild);
  EXPECT_TRUE(embedded::await([&] { return generations(pool) == std::vector{generation}; }, std::chrono::seconds(20)));
}

}  // namespace
}  // namespace quadrille::tracker
