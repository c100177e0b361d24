#include "local_servers/embedded/probe.hpp"
#include "system/formats/observed_system.hpp"

namespace quadrille {
namespace {

class MessageList : public ObservedSystem {
 protected:
  void SetUp() override {
    start();
    stream_of("LOANS", "loans.>");
  }

  [[nodiscard]] Answer replay(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"replay", "--nats-url", url()});
    return tool(arguments);
  }

  /// One member of each listed message, separated by spaces.
  [[nodiscard]] std::string listed(std::vector<std::string> arguments, const std::string& member = "id") const {
    arguments.emplace_back("--format=json");
    std::istringstream lines(replay(arguments).output);
    std::string all;
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with('{')) all += (all.empty() ? "" : " ") + json::parse(line).value(member, "");
    return all;
  }

  /// Enough messages to be read with a consumer.
  void fill(const std::string& subject) const {
    for (int i = 0; i < 60; ++i) event(subject, "clock", "Ticked", "t");
  }

  void lend() const {
    stream_of("FINES", "fines.>");
    stream("COPY", {{"mirror", {{"name", "LOANS"}}}});
    ask({"loans.opened",
         {{"Ce-Id", "a"}, {"Ce-Type", "loan.opened"}, {"Ce-Source", "/city/desk"}, {"Ce-Subject", "loan%201"}},
         R"({"reader": {"id": 7}})"});
    ask({"fines.due", {{"Nats-Msg-Id", "b"}, {"X-Correlation-ID", "loan 2"}, {"Branch", "east"}}, "plain"});
    ask({"loans.closed", {}, R"({"specversion": "1.0", "id": "c", "type": "loan.closed", "source": "box",
                                 "subject": "loan 1", "data": {"reader": {"id": 7.0}}})"});
  }
};

TEST_F(MessageList, MergesAndFiltersTheStreamsOfOtherSoftware) {
  lend();
  EXPECT_EQ(listed({}), "a b c");
  EXPECT_EQ(listed({"loan 1"}), "a c");
  EXPECT_EQ(listed({"--key", "loan 2"}), "b");
  EXPECT_EQ(listed({"--stream", "FINES"}), "b");
  EXPECT_EQ(listed({"--participant", "desk"}), "a");
  EXPECT_EQ(listed({"--type", "closed", "--type", "fines.*"}), "b c");
  ask({"loans.x", {}, R"({"specversion": "1.0", "subject": "loan 3",})"});
  expect_answer(replay({"loan 3"}), 1, {"no match among 4 messages", "attributes of 1 CloudEvent"});
  expect_answer(replay({"--jetstream", "LOAN"}), 2, {"check its name"});
}

TEST_F(MessageList, GroupsByAHeaderOrAJsonMember) {
  lend();
  EXPECT_EQ(listed({"--group"}), "a c b");
  EXPECT_EQ(listed({"east", "--correlate", "branch"}), "b");
  for (const auto* path : {"reader.id", "data.reader.id", "/reader/id"})
    EXPECT_EQ(listed({"7", "--correlate", path}), "a c") << path;
  expect_answer(replay({"--group", "--correlate", "reader.id"}), 0,
                {"\n\n7\n", "\n\n(no correlation)\n", "reader.id in 1 message\n"});
}

TEST_F(MessageList, FindsEnvelopesTracesAndKeysAndTakesNatsWildcards) {
  ask({"loans.7.opened", {}, R"({"event_id": "a", "producer": "desk", "data": {"loan_id": "x1"}})"});
  ask({"loans.closed", {{"Id", "b"}, {"traceparent", "00-ab12-cd34-01"}}, ""});
  EXPECT_EQ(listed({"--participant", "desk"}), "a");
  EXPECT_EQ(listed({"x1"}), "a");
  EXPECT_EQ(listed({"ab12"}), "b");
  EXPECT_EQ(listed({"--subject", "loans.*"}), "b");
  EXPECT_EQ(listed({"--type", "loans.>"}), "a b");
  EXPECT_EQ(listed({"loans.*.opened"}), "a");
}

TEST_F(MessageList, FollowsMessagesThatAreRemovedAtOnceAndShowsEachOnce) {
  stream("gone", {{"retention", "interest"}});  // without a consumer, it keeps nothing
  stream("kept", {{"retention", "workqueue"}});
  event("kept", "desk", "Old", "0");
  const embedded::ChildProcess follower(
      {.arguments = {binaries() / "quadrille", "replay", "--follow", "--from=1h", "--nats-url", url()},
       .output = at("followed")});
  const auto shows = [&](const std::string& text, int times) {
    return embedded::await([&] { return occurrences(content(at("followed")), text) >= times; },
                           std::chrono::minutes(1));
  };
  ASSERT_TRUE(shows("Old", 1));
  for (int i = 0; i < 20; ++i)
    for (const auto* subject : {"gone", "kept"}) event(subject, "desk", subject + std::string("-job"), "1");
  ASSERT_TRUE(shows("gone-job", 20) && shows("kept-job", 20));
  event("loans.x", "desk", "Last", "2");
  ASSERT_TRUE(shows("Last", 1));
  EXPECT_EQ(occurrences(content(at("followed")), "a secret"), 42);
}

TEST_F(ObservedSystem, ReplayReadsManyStreamsWithFewConnections) {
  start("max_connections: 5");
  for (int i = 0; i < 12; ++i) {
    const auto name = "s" + std::to_string(i);
    stream_of(name, name);
    for (int k = 0; k < (i < 3 ? 60 : 1); ++k) event(name, "desk", "Ticked", "t");
  }
  EXPECT_EQ(occurrences(tool({"replay", "--nats-url", url()}).output, "Ticked"), 189);
}

TEST_F(MessageList, SelectsATimeRange) {
  lend();
  const auto time = listed({"b"}, "time");
  EXPECT_EQ(listed({"--from", time}), "b c");
  EXPECT_EQ(listed({"--from", "2d", "--to", time}), "a");
  EXPECT_EQ(listed({"--as-of", time}), "a b");
  expect_answer(replay({"--as-of", "5h"}), 1);
  expect_answer(replay({"--from", "10"}), 2, {"--from", "or an age"});
  expect_answer(replay({"--from", "1h", "--to", "2h"}), 2, {"later than --to"});
  expect_answer(tool({"saga", "list", "--from", "soon", "--tracker", replaced(url(), {{"nats:", "http:"}})}), 2,
                {"or an age"});
}

TEST_F(MessageList, LeavesMessagesAndConsumersAsTheyWere) {
  fill("loans.tick");
  for (const int sequence : {30, 60}) ask({"$JS.API.STREAM.MSG.DELETE.LOANS", {}, json{{"seq", sequence}}.dump()});
  for (const std::string retention : {"workqueue", "interest"}) {
    stream(retention, {{"retention", retention}});
    consumer(retention, "worker");
    fill(retention);
  }
  const auto before = state();
  EXPECT_EQ(occurrences(listed({}), "t"), 178);
  EXPECT_EQ(state(), before);
}

TEST_F(MessageList, AnEmptyHeaderHidesNoOtherHeader) {
  fill("loans.tick");
  for (const auto* empty : {"A", "B", "C", "D", "E", "F"}) ask({"loans.x", {{empty, " "}, {"Id", "e"}}, ""});
  EXPECT_EQ(listed({"--type", "loans.x"}), "e e e e e e");
}

TEST_F(MessageList, ForeignBytesStayText) {
  for (const auto& payload : {std::string("\x1b[2J\n"), std::string("\x9b\xff"), std::string(100'000, '[')})
    ask({"loans.x", {{"ce-type", "%1B[2J%9B"}, {"ce-subject", "%0A%09%E2%80%AE%7F"}}, payload});
  for (const auto* format : {"text", "json"}) {
    const auto answer = replay({"--jetstream", "LOANS", "--group", "--format", format});
    EXPECT_EQ(occurrences(answer.output, "[2J?"), format == std::string("text") ? 4 : 3);
    EXPECT_TRUE(std::ranges::all_of(answer.output, [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); }));
  }
}

TEST_F(MessageList, MasksPersonalFields) {
  const auto contracts = kitchen("tea", {{"sugar = 2", "sugar = 2 [(quadrille.v1.field).pii = DIRECT]"}});
  stream_of("EVT", "evt.>");
  ask({"evt.0", {{"ce-type", "tea.CupOrdered"}, {"ce-hops", "0"}}, "\x12\x02\x08M"});
  expect_answer(replay({"--from=1h", "--contracts", contracts}), 0, {"(personal)"});
  expect_answer(replay({"--from=1h", "--contracts", contracts, "--personal"}), 0, {R"("lumps":77)"});
  expect_answer(replay({"--from=1h"}), 0, {"without their payloads", " -\n"});
}

TEST_F(MessageList, FollowsNewMessagesThroughARestart) {
  event("loans.x", "desk", "Old", "1");
  const embedded::ChildProcess follower(
      {.arguments = {binaries() / "quadrille", "replay", "--follow", "--participant", "desk", "--nats-url", url()},
       .output = at("followed")});
  const auto shows = [&](const std::string& text) {
    return embedded::await([&] { return occurrences(content(at("followed")), text) > 0; }, std::chrono::minutes(1));
  };
  ASSERT_TRUE(shows("PARTICIPANT"));
  event("loans.x", "box", "Other", "2");
  event("loans.x", "desk", "First", "3");
  ASSERT_TRUE(shows("First"));
  nats_->kill();
  nats_->start();
  api_ = std::make_unique<jetstream::ServerApi>(jetstream::settings_of_tool({.url = url()}));
  event("loans.x", "desk", "Second", "4");
  ASSERT_TRUE(shows("Second"));
  EXPECT_EQ(occurrences(content(at("followed")), "a secret"), 2);
}

TEST_F(MessageList, OtherCommandsSayThatThereIsNoSystem) {
  for (auto command : std::vector<std::vector<std::string>>{{"status"},
                                                            {"replay", "1", "--step"},
                                                            {"debug", "1"},
                                                            {"parked", "list"},
                                                            {"conform", "tests/contracts/shop"},
                                                            {"archive", "create", at("a.qarc")}}) {
    command.insert(command.end(), {"--nats-url", url()});
    expect_answer(tool(command), 2, {"has no Quadrille system"});
  }
}

using AggregateSteps = InputFiles;

TEST_F(AggregateSteps, FollowTheVersionsAcrossSagasWhateverTheClocksSay) {
  const std::string line = R"({"id": "eN", "type": "tea.CupTYPE", "source": "kitchen", "stream": "kitchen-1", )"
                           R"("version": N, "saga": "sN", "time": "2020-01-01T10:00:0ATZ"})"
                           "\n";
  const auto file = write("t.ndjson", replaced(line, {{"N", "1"}, {"TYPE", "Ordered"}, {"AT", "5"}}) +
                                          replaced(line, {{"N", "2"}, {"TYPE", "Served"}, {"AT", "4"}}));
  expect_answer(run({"sh", "-c", R"(echo next | "$0" replay --stream kitchen-1 --step --file "$1" --contracts "$2")",
                     binaries() / "quadrille", file, kitchen("tea")}),
                0, {"stream kitchen-1\n1/2  10:00:05", "2/2  10:00:04"});
}

}  // namespace
}  // namespace quadrille
