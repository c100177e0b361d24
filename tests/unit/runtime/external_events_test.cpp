// Messages from and to a service that does not use Quadrille.
#include "runtime/common/import_headers.hpp"
#include "runtime/exports/exporter.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/imports/external_event.hpp"
#include "support/patterns/retail/steps.hpp"
#include "support/scripted_broker.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

class ExternalEvents : public EngineBench {
 protected:
  /// Records it without its copy, as an old format has it.
  std::vector<Outbox::Entry> bill(const std::string& order) {
    auto event = opened(order);  // the two types have their key in the same field
    event.id = order;
    event.type = "retail.Billed";
    event.source = "billing";
    const auto transaction = memory_.begin();
    transaction->events().append({event});
    return transaction->commit();
  }
  void remove_from_outbox(const std::vector<Outbox::Entry>& entries) {
    commit([&](Transaction& relay) { static_cast<void>(relay.outbox().remove(std::vector{entries.at(0).position})); });
  }
  std::vector<WaitingMessage> copies() {
    return memory_.begin()->pending().list(runtime::export_queue("billing"), {}, 999);
  }
  void restart() { runtime::Exporter(billing_part_, store_, broker_, clock_, log_).adopt_outbox(); }
  /// The row of a new copy after the broker has given that answer.
  WaitingMessage copy_after(Published answer, const std::string& order) {
    broker_.answer = [answer](const Message&) { return answer; };
    const auto entries = bill(order);
    restart();
    remove_from_outbox(entries);
    exporter_.publish_due();
    return copies().at(0);
  }

  retail::Billing billing_;
  const runtime::Part billing_part_{billing_};
  support::ScriptedBroker broker_;
  runtime::Exporter exporter_{billing_part_, store_, broker_, clock_, log_};
};

TEST_F(ExternalEvents, AMissingCopyIsQueuedOnceAndFollowsItsEvent) {
  const auto published = bill("a");
  remove_from_outbox(published);
  restart();
  EXPECT_EQ(copies().size(), 0U);

  const auto entries = bill("b");
  restart();
  restart();
  pass(2s);
  EXPECT_FALSE(exporter_.publish_due());
  ASSERT_EQ(copies().size(), 1U);
  EXPECT_EQ(copies().front().due_at, clock_.now() + 2s);
  remove_from_outbox(entries);
  pass(2s);
  EXPECT_TRUE(exporter_.publish_due());
  ASSERT_EQ(broker_.calls().size(), 1U);
  EXPECT_EQ(broker_.calls().front().at(0).subject, "store.pack");
  EXPECT_EQ(copies().size(), 0U);
}

TEST_F(ExternalEvents, TheWholeOutboxIsSearchedForMissingCopiesAtTheStartAndNeverAgain) {
  for (int order = 0; order < 501; ++order) bill(std::to_string(order));
  exporter_.adopt_outbox();
  EXPECT_EQ(copies().size(), 501U);
  bill("later");
  exporter_.adopt_outbox();
  EXPECT_EQ(copies().size(), 501U);
}

TEST_F(ExternalEvents, ACopyIsStuckAtOnceIfItIsRefusedAndAfterFiveMinutesWithoutAnAnswer) {
  const auto recover = [this] {
    broker_.answer = [](const Message&) { return Published::stored; };
    pass(1min);
    EXPECT_TRUE(exporter_.publish_due());
  };
  const auto refused = copy_after(Published::refused, "a");
  EXPECT_EQ(refused.reason, "NATS forbids this user to publish to store.pack; grant the permission");
  EXPECT_EQ(refused.reason_class, ReasonClass::configuration);
  pass(1s);
  exporter_.publish_due();
  EXPECT_EQ(copies().at(0).attempts, 2U);
  EXPECT_EQ(logged("grant the permission; retrying"), 1);
  recover();
  EXPECT_EQ(recorded(), (Texts{"Billed", "StepStuck", "StepResumed"}));

  const auto lost = copy_after(Published::unknown, "b");
  EXPECT_EQ(lost.reason, "cannot publish to store.pack; check that a stream stores this subject");
  EXPECT_EQ(lost.reason_class, ReasonClass::technical);
  for (const int seconds : {299, 1}) {
    pass(std::chrono::seconds(seconds));
    exporter_.publish_due();
    EXPECT_EQ(copies().at(0).stuck, seconds == 1);
  }
}

TEST_F(ExternalEvents, AnImportNeedsAKeyAndASizeThatAnEventCanHave) {
  const auto imported = [this](const std::string& order, std::size_t max_bytes) -> std::string {
    Message message{
        "store.events", {}, R"({"id": "1", "type": "basket.bought", "data": {"order_id": ")" + order + "\"}}"};
    const auto transaction = memory_.begin();
    try {
      EXPECT_TRUE(runtime::import_event(billing_part_, *transaction, message, {max_bytes}, clock_.now()));
      return "imported " + transaction->commit().at(0).event.stream.key;
    } catch (const Error& error) {
      EXPECT_TRUE(runtime::is_fault_of_message(error));
      runtime::label_import(billing_part_, *transaction, message);
      return error.what() + (" [" + runtime::import_label(message, runtime::import_key_header) + "]");
    }
  };
  EXPECT_EQ(imported("a", 100), "external message Bought exceeds the broker's max_payload with its headers [a]");
  for (const auto& order : {std::string(), std::string(1'000, 'k')})
    EXPECT_EQ(imported(order, 9'999), "external message Bought has no usable key in field order_id []");
  EXPECT_EQ(imported("a", 9'999), "imported a");
}

}  // namespace
}  // namespace quadrille::scripted
