// The idempotency keys of commands, and commands that run in a transaction of their caller.
#include "runtime/commands/command_job.hpp"
#include "runtime/commands/command_runner.hpp"
#include "runtime/commands/submitted_calls.hpp"
#include "runtime/records/step_recorder.hpp"
#include "runtime/timers/due_timers.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

class Submits : public EngineBench {
 protected:
  static kiosk::OpenSale command(const std::string& sale) {
    kiosk::OpenSale message;
    message.set_id(sale);
    return message;
  }
  int submit(Store& callers, const std::string& sale, const std::string& key) {
    return runner_
        .run_in(*callers.begin(), part_->step("Open"), command(sale), runtime::library_request(command(sale), key))
        .status;
  }
  /// The retries of commands run. Returns the requests of the calls that an operator sees then.
  Texts listed_after_timers() {
    pass(5s);
    const auto due = memory_.begin()->pending().take_due(timer_queue, clock_.now(), 9);
    EXPECT_TRUE(runtime::DueTimers(engine(), retry_).jobs_for(test_source(), due).empty());
    EXPECT_TRUE(memory_.begin()->pending().look(timer_queue, {}, 1).empty());
    const auto calls = runtime::unknown_calls(*memory_.begin(), clock_.now(), 9);
    Texts requests;
    for (const auto& call : calls) requests.push_back(call.request);
    std::ranges::sort(requests);
    return requests;
  }

  runtime::CommandRunner runner_{engine(), retry_};
  /// A transaction on it sees nothing that others have committed, and they see none of its rows, as after a rollback.
  memory::MemoryStore apart_{clock_};
};

TEST_F(Submits, RunOncePerKeyAndNeverBesideOtherWorkOnTheirAggregate) {
  EXPECT_EQ(submit(store_, "a", "1"), 201);
  EXPECT_EQ(submit(apart_, "a", "1"), 201);
  EXPECT_EQ(submit(store_, "b", "1"), 422);
  EXPECT_EQ(submit(apart_, "a", "2"), 503);
  EXPECT_EQ(recorded(), Texts{"Opened"});
  EXPECT_EQ(apart_.commits(), 0U);
  EXPECT_THROW(submit(store_, "b", ""), Error);

  const auto end = clock_.now() + 1s;
  commit([&](Transaction& other) {
    other.key_locks().begin(
        std::vector<KeyLocks::Attempt>{{"running", "job", "other", 1, end}, {"reserved", "job", "other", 0, end}});
  });
  store(open_call("Charge", "calling"));
  EXPECT_EQ(submit(store_, "running", "3"), 503);
  EXPECT_EQ(submit(store_, "reserved", "4"), 201);
  pass(1s);
  EXPECT_EQ(submit(store_, "running", "3"), 201);
  EXPECT_EQ(submit(store_, "calling", "5"), 503);
}

TEST_F(Submits, TheirCallsAreListedIfTheirStepFailsOrTheirCallerRollsBack) {
  kiosk_.on_open = [](Step& step) {
    step.call(step.key(),
              [&](const auto&) {
                if (step.key() == "unanswered") throw Unknown("the call");
              },
              {.keeps_keys = std::chrono::hours(6)});
    if (step.key() == "failed") throw Error(Disposition::park, "no such item");
  };
  EXPECT_EQ(submit(apart_, "committed", "1"), 201);
  EXPECT_EQ(submit(apart_, "rolled back", "2"), 201);
  EXPECT_THROW(submit(apart_, "failed", "3"), Error);
  EXPECT_THROW(submit(apart_, "unanswered", "4"), Unknown);
  commit([&](Transaction& caller) {
    const auto saga = apart_.begin()->events().read_all({}, 1).at(0).second.saga_id;
    const auto call = caller.calls().of_saga(saga, "", "").at(0);
    runtime::store_proofs_of_commit(caller, call.job, {{{saga, call.name}, call}});
  });
  EXPECT_EQ(listed_after_timers(), (Texts{"failed", "rolled back", "unanswered"}));
}

TEST_F(Submits, TheRecordOfACommandHasRoomFor64KiBAndGivesItsBodyHalfOfThat) {
  kiosk_.on_open = [](Step& step) {
    for (int i = 0; i < 70; ++i) step.give(std::string(1'000, 'r'), 1);
    step.keep_changes();
  };
  // The body has 7 bytes besides its item, and an effect takes a little less than 1 KiB.
  for (const auto& [item, body, effects] : {std::tuple(32'761U, 32'768U, 32), std::tuple(32'762U, 0U, 64)}) {
    auto sale = command("a");
    sale.set_item(std::string(item, 'i'));
    const auto transaction = memory_.begin();
    runtime::UnitOfWork unit(*part_, *transaction, {}, clock_.now());
    unit.run(part_->step("Open"), sale, {"a", "saga"});
    const auto& record = unit.tally().runs.back()->record;
    EXPECT_EQ(record.command().size(), body);
    EXPECT_EQ(record.effect_size(), effects);
    EXPECT_TRUE(record.truncated());
  }
}

TEST_F(Submits, AnIdempotencyKeyMayBeAQuotedString) {
  const Edge edge;
  const Edge::CommandRoute route{.path = "/open", .complaint = [](const auto&) { return std::nullopt; }};
  const auto keys_of = [&](const std::string& header) {
    kiosk::OpenSale body;
    const auto parsed = runtime::parse_command_request(route, {.headers = {{"idempotency-key", header}}, .body = "{}"},
                                                       runtime::Callers(edge, ""), body);
    const auto* request = std::get_if<runtime::CommandRequest>(&parsed);
    return request == nullptr ? Texts() : Texts{request->idempotency_key};
  };
  for (const std::string header : {R"("a\"b\\")", R"("a\"b\\";p=1)"}) EXPECT_EQ(keys_of(header), Texts{R"(a"b\)"});
  for (const std::string header : {"a", R"("a)", R"("a"b)", R"("a\b")"}) EXPECT_EQ(keys_of(header), Texts{header});
  EXPECT_EQ(keys_of(R"("\"a\"")"), Texts{R"("a")"});
  for (const std::string header : {R"("")", R"("a","b")"}) EXPECT_EQ(keys_of(header), Texts()) << header;
  const std::string longest(255, 'k');
  EXPECT_EQ(keys_of('"' + longest + '"'), Texts{longest});

  const auto send = [this](const runtime::CommandRequest& request) {
    return runner_.run(part_->step("Open"), command("a"), request);
  };
  EXPECT_EQ(send({.idempotency_key = "gone", .is_abandoned = [] { return true; }}).status, 503);
  EXPECT_EQ(send({.idempotency_key = "k"}).status, 201);
  EXPECT_TRUE(send({.idempotency_key = "k"}).headers.contains("Idempotency-Replayed"));
  EXPECT_EQ(recorded(), Texts{"Opened"});
}

TEST(IfMatch, AdmitsAListedVersionOfAnAggregateThatExists) {
  for (const auto* header : {"*", R"("2")", R"("1", "2")", "\"1\",\t\"2\""})
    EXPECT_TRUE(runtime::matches_version(header, 2)) << header;
  for (const auto* header : {"", "2", R"("12")", R"(W/"2")"})
    EXPECT_FALSE(runtime::matches_version(header, 2)) << header;
  EXPECT_FALSE(runtime::matches_version("*", 0));
}

}  // namespace
}  // namespace quadrille::scripted
