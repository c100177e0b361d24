#include "replay/summary.hpp"

#include "checker/load.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/description.hpp"
#include "support/input_files.hpp"

namespace quadrille {
namespace {

/// Sagas of the card example, with a personal `reason`.
class CardSummary : public InputFiles {
 protected:
  /// The cause is a place in `events_`.
  void record(const std::string& type, std::optional<std::size_t> cause, const std::string& payload = "") {
    Event event;
    event.id = "e" + std::to_string(events_.size());
    event.type = "card." + type;
    event.source = model_.events.at(event.type).context;
    event.stream = {event.source, "17"};
    event.version = ++versions_[event.source];
    event.saga_id = "s";
    event.causation_id = cause ? events_.at(*cause).id : "";
    event.recorded_at = TimePoint(std::chrono::seconds(events_.size()));
    event.payload = payload;
    events_.push_back(event);
  }
  [[nodiscard]] std::string summary(const std::vector<control::v1::Answer>& located = {}) const {
    const auto no_payload = [](const Event&) { return nlohmann::ordered_json(); };
    return replay::summarize({model_, events_, no_payload, TimePoint(std::chrono::minutes(2)), located});
  }

  const checker::Contracts contracts_{
      {write("card.proto", replaced(content(root() / "services/card/card.proto"),
                                    {{"reason = 2;", "reason = 2 [(quadrille.v1.field).pii = DIRECT];"}}))},
      {}};
  const contract::Model& model_ = contracts_.reading().model;
  std::vector<Event> events_;
  std::map<std::string, std::uint64_t> versions_;
};

TEST_F(CardSummary, NamesTheMessageThatHoldsAnOverdueTimer) {
  record("OrderPlaced", {});
  EXPECT_THAT(summary(), HasSubstr("Waits for payment.Charge until the timeout at 1970-01-01T00:15:00"));
  control::v1::Answer order;
  order.set_participant("order");
  auto& timer = *order.mutable_located()->add_deadline();
  timer.set_step("Expire");
  timer.mutable_due_at()->set_seconds(60);
  auto& message = *timer.mutable_held_by();
  message.set_event_type("card.ParcelShipped");
  message.set_message_id("m1");
  EXPECT_THAT(summary({order}),
              ::testing::AllOf(HasSubstr("T00:01:00"),
                               HasSubstr("The pending message ParcelShipped (m1) holds back the timeout.")));
  timer.clear_held_by();
  timer.set_awaits_broker(true);
  EXPECT_THAT(summary({order}), HasSubstr("Earlier messages that order has not read from NATS hold back the timeout."));
  EXPECT_THAT(summary({order}), Not(HasSubstr("holds back")));
}

TEST_F(CardSummary, OwesALatePaymentUntilItIsUndone) {
  record("OrderPlaced", {});
  record("PaymentPending", 0);
  record("OrderExpired", 0);
  record("ShipmentRefused", 2);
  EXPECT_THAT(summary(), HasSubstr("Being cancelled by a timeout. Waits for payment.Refund until its deadline"));
  record("PaymentRefunded", 3);
  record("OrderCancelled", 4);
  record("PaymentChargedLate", 1);
  EXPECT_EQ(summary(), "Cancelled by a timeout. Still owes the undoing of a late PaymentCharged.");
  record("LateChargeUndone", 6);
  EXPECT_EQ(summary(), "Cancelled by a timeout. A late PaymentCharged was undone. Nothing is owed.");
}

TEST_F(CardSummary, AttributesAWebhooksDeclineToItsStepAndMasksTheReason) {
  record("OrderPlaced", {});
  record("PaymentPending", 0);
  record("PaymentDeclined", 1, "\x12\3ada");
  record("OrderCancelled", 2);
  casefile::v1::Case one;
  one.mutable_header()->set_saga_id("s");
  for (const auto& event : events_) *one.add_event() = casefile::to_recorded(event);
  EXPECT_EQ(replay::describe_saga(one, contracts_.pool(), model_, {.with_summary = true})["summary"],
            "Cancelled by PaymentDeclined from payment.Charge ((personal)). Nothing is owed.");
}

}  // namespace
}  // namespace quadrille
