#include "runtime/records/step_spans.hpp"

#include "runtime/records/step_recorder.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using Kind = telemetry::Span::Kind;

class StepSpans : public EngineBench {
 protected:
  static std::string context(char trace, char span, const char* flags = "01") {
    return "00-" + std::string(32, trace) + "-" + std::string(16, span) + "-" + flags;
  }
  /// The cause has span 1 of trace `a`, and a command's caller has span 2.
  std::vector<telemetry::Span> spans_of(const std::string& step, runtime::RecordedRun run = {},
                                        const char* flags = "01") {
    run.step = part_->declared().find_step(step);
    run.cause.traceparent = context('a', '1', flags);
    run.cause.caller_traceparent = context('a', '2');
    run.record.set_participant("kiosk");
    run.record.set_saga_id("saga");
    run.record.set_step(step);
    run.record.set_cause_id("cause");
    return runtime::step_spans({.runs = {std::make_shared<runtime::RecordedRun>(std::move(run))}});
  }
};

TEST_F(StepSpans, AStepConsumesItsEventAndIsTheParentOfItsEventsAndTimers) {
  const auto spans =
      spans_of("Charge", {.cause = {.subject = "evt.3.kiosk.sale.Opened"},
                          .outputs = {{"kiosk.Charged", context('a', '3'), "id", "evt.12.kiosk.sale.Charged"},
                                      {"Lapse", context('a', '4')},
                                      {"Remind", context('b', '5')}}});
  ASSERT_EQ(spans.size(), 4U);
  const auto& step = spans[3];
  EXPECT_EQ(step.name, "process evt.{partition}.kiosk.sale.Opened");
  EXPECT_EQ(step.kind, Kind::consumer);
  EXPECT_EQ(step.trace_id, std::string(32, 'a'));
  EXPECT_EQ(step.parent_id, std::string(16, '1'));
  EXPECT_EQ(step.attributes,
            (telemetry::Attributes{{"quadrille.saga.id", "saga"},
                                   {"quadrille.step", "Charge"},
                                   {"messaging.system", "nats"},
                                   {"messaging.operation.name", "process"},
                                   {"messaging.operation.type", "process"},
                                   {"messaging.message.id", "cause"},
                                   {"messaging.message.conversation_id", "saga"},
                                   {"messaging.destination.template", "evt.{partition}.kiosk.sale.Opened"},
                                   {"messaging.destination.name", "evt.3.kiosk.sale.Opened"},
                                   {"messaging.consumer.group.name", "kiosk"}}));
  EXPECT_EQ(spans[0].name, "create evt.{partition}.kiosk.sale.Charged");
  EXPECT_EQ(spans[0].kind, Kind::producer);
  EXPECT_EQ(spans[0].span_id, std::string(16, '3'));
  EXPECT_EQ(spans[0].parent_id, step.span_id);
  EXPECT_THAT(spans[0].attributes, ::testing::IsSupersetOf(telemetry::Attributes{
                                       {"messaging.message.id", "id"}, {"cloudevents.event_type", "kiosk.Charged"}}));
  EXPECT_EQ(spans[1].name, "schedule Lapse");
  EXPECT_EQ(spans[1].kind, Kind::internal);
  EXPECT_EQ(spans[2].parent_id, "");
}

TEST_F(StepSpans, TheirKindFollowsFromWhatHasStartedTheStep) {
  const auto command = spans_of("Open").at(0);
  EXPECT_EQ(command.kind, Kind::server);
  EXPECT_EQ(command.parent_id, std::string(16, '2'));
  const auto timer = spans_of("Lapse", {.error_class = "technical", .public_error = "it has failed"}).at(0);
  EXPECT_EQ(timer.kind, Kind::internal);
  EXPECT_EQ(timer.name, "kiosk.Lapse");
  EXPECT_EQ(timer.error, "it has failed");
  EXPECT_THAT(timer.attributes.back(), ::testing::Pair("error.type", "technical"));
  EXPECT_EQ(spans_of("").at(0).name, "kiosk");
  EXPECT_EQ(spans_of("", {.cause = {.subject = "store.events"}}).at(0).name, "process store.events");
  EXPECT_EQ(spans_of("Charge", {}, "00").size(), 0U);
}

TEST_F(StepSpans, AreExportedForACommitAndForACommandThatHasNone) {
  std::string requests;
  instruments_.spans = std::make_shared<telemetry::SpanExporter>(
      telemetry::ExportSettings{.delay = 1h},
      [&](const std::string& request, const auto&) {
        requests += request;
        return telemetry::SpanExporter::Reply{200};
      },
      [](const std::string& warning) { ADD_FAILURE() << warning; });
  run({delivery(opened("a"))});
  memory_.fail_next_commit(memory::MemoryStore::Fault::before_commit);
  run({job("b", commands())});
  instruments_.spans.reset();  // sends what is queued
  EXPECT_THAT(requests, ::testing::HasSubstr("schedule Lapse"));
  EXPECT_THAT(requests, ::testing::HasSubstr("commit failed (injected by the test)"));
}

}  // namespace
}  // namespace quadrille::scripted
