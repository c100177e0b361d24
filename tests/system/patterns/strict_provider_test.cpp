// Step::call() on real servers, against providers that are slow, forget their keys or have none.
#include "support/campaign.hpp"
#include "support/patterns/make.hpp"
#include "system/patterns/real_calls.hpp"

#include <random>

namespace patterns {
namespace {

class StrictProvider : public RealCalls {
 protected:
  void SetUp() override {
    environment_["FAIR_PROVIDER"] = http_.url();
    prepare({"kiosk"});
    provider_.limit(FakeProvider::strict());
    mails_.limit({.key_lifetime = std::chrono::hours(0)});
  }
  void sell_with_kill(int first, int end, int victim) {
    std::atomic<int> next = first;
    std::vector<std::jthread> clients(12);
    for (auto& client : clients)
      client = std::jthread([&, address = "http://" + system_->http("kiosk", 1 - victim)] {
        for (int number = next++; number < end; number = next++)
          EXPECT_TRUE(eventually([&] {
            const json sale{{"id", std::to_string(number)}, {"item", number % 3 == 0 ? "lamp" : "book"}};
            const auto answer = httplib::Client(address).Post("/open", {{"Idempotency-Key", sale.at("id")}},
                                                              sale.dump(), "application/json");
            return answer && answer->status == 201;
          }));
      });
    EXPECT_TRUE(records("kiosk", "Charged", (first + end) / 3));
    system_->process("kiosk", victim).kill();
    system_->start("kiosk", victim);
    system_->await_ready("kiosk", victim);
  }
  /// Settles each listed call from the providers' ledgers. A call whose step is running is left for the next round.
  void settle_listed() {
    const auto list = operate({"calls", "list", "--participant", "kiosk", "--format", "json"});
    if (list.exit_code != 0) return;
    for (const auto& call : json::parse(list.output, nullptr, false)) {
      const std::string key = call.at("key");
      if (sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE stuck AND reason LIKE '%" + key + "%'") == 0)
        continue;
      std::string finding = "--dismiss";
      for (const auto& entry : (call.at("step") == "Mail" ? mails_ : provider_).ledger())
        if (entry.key == key || (entry.request == "charge " + call.value("aggregate", "") && entry.reversals > 0))
          finding = "--answer=" + entry.id;
      settled_ +=
          operate({"calls", "settle", "--participant", "kiosk", "--key", key, finding, "--why", "ledger"}).exit_code ==
                  0
              ? 1
              : 0;
    }
  }
  int settled_ = 0;
};

TEST_F(StrictProvider, TheLedgerMatchesOnceTheListedCallsAreSettled) {
  const int sagas = campaign_size(60, 2000);
  const auto faults = [random = std::mt19937(1)](const std::string&, const std::string& request) mutable {
    const auto dice = random() % 100;
    if (dice < 3 || request == "charge 1") return FakeProvider::Fault::lose_answer;
    if (dice < 8) return FakeProvider::Fault::lose_request;
    return dice < 13 && request.starts_with("charge") ? FakeProvider::Fault::decline : FakeProvider::Fault::none;
  };
  provider_.inject(faults);
  mails_.inject(faults);
  start({"kiosk"}, 2);
  sell_with_kill(0, sagas / 2, 0);
  sell_with_kill(sagas / 2, sagas, 1);
  ASSERT_TRUE(records("kiosk", "Mailed|Refunded|Declined", sagas / 3));

  for (const int instance : {0, 1}) system_->process("kiosk", instance).stop();
  provider_.inject({});
  provider_.advance(std::chrono::days(3));
  sql("kiosk", "UPDATE quadrille.calls SET first_sent_at = first_sent_at - interval '3 days'");
  sql("kiosk", "UPDATE quadrille.waiting SET due_at = now()");
  start({"kiosk"}, 2);
  ASSERT_TRUE(eventually([&] {
    settle_listed();
    return events("kiosk", "Mailed|Refunded|Declined") == sagas;
  }));

  EXPECT_GT(settled_, 0);
  std::cout << settled_ << " calls of " << sagas << " sagas were left to the operator\n";
  EXPECT_EQ(provider_.balance(), events("kiosk", "Shipped") * kiosk::price);
  EXPECT_EQ(std::ssize(mails_.ledger()), events("kiosk", "Shipped"));
  const auto state_of = [&](const std::string& key) {
    using quadrille::testing::SagaState;
    return sql("kiosk",
               "SELECT count(*) FROM quadrille.calls c JOIN quadrille.events e ON e.key = c.aggregate COLLATE \"C\" "
               "WHERE type = 'kiosk.Shipped' AND name = '" +
                   key + "'") > 0
               ? SagaState::completed
               : SagaState::cancelled;
  };
  EXPECT_THAT(provider_.violations(state_of), ::testing::IsEmpty());
}

TEST_F(StrictProvider, ARefundIsMadeAlthoughARestoreHasLostTheRecordOfItsCharge) {
  provider_.inject([](const std::string&, const std::string& request) {
    return request.starts_with("parcel") ? throw Error(Disposition::park, "no carrier") : FakeProvider::Fault::none;
  });
  start({"kiosk"});
  post("kiosk", "/open", {{"id", "a"}});
  ASSERT_TRUE(records("kiosk", "StepStuck", 1));
  sql("kiosk", "DELETE FROM quadrille.calls");
  sql("kiosk", "UPDATE quadrille.deadlines SET due_at = now()");
  ASSERT_TRUE(records("kiosk", "SoldOut", 1));
  operate({"parked", "retry", "--participant", "kiosk", "--all", "--class", "business", "--why", "lapsed"});
  EXPECT_TRUE(records("kiosk", "Refunded", 1));
  EXPECT_EQ(provider_.balance(), 0);
}

TEST_F(StrictProvider, AStepKeepsItsTransactionDuringACallUnlessItHasOnlyRead) {
  struct Service : kiosk::Kiosk {
    std::string statement;
    int runs_after_call = 0;
    bool has_one_time = false;
    kiosk::Returned take_back(const kiosk::ReturnItem&, Step& step) override {
      step.sql(statement, {});
      const auto began = step.sql("SELECT now()", {});
      step.call("nothing", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      ++runs_after_call;
      has_one_time = step.sql("SELECT now()", {}) == began;
      return {};
    }
  } service;
  sql("kiosk", "CREATE TABLE cards AS SELECT 1 AS id; GRANT ALL ON cards TO PUBLIC");
  Runtime runtime(service, {{"nats-url", system_->nats_url("kiosk")}, {"database-url", system_->service_url("kiosk")}});
  runtime.start();
  for (const std::string statement :
       {"SELECT count(*) FROM public.cards", "SELECT FROM public.cards FOR SHARE",
        "UPDATE public.cards SET id = 2 RETURNING id", "SELECT SET_CONFIG('app.user', 'ada', true)",
        "SET LOCAL app.team = 'returning'", "SELECT pg_advisory_xact_lock(1)", "LOCK public.cards IN SHARE MODE"}) {
    service.statement = statement;
    service.runs_after_call = 0;
    runtime.submit("TakeBack", kiosk::ReturnItem(), std::to_string(std::hash<std::string>()(statement)));
    const bool only_reads = statement.starts_with("SELECT count") || statement.contains("app.");
    EXPECT_EQ(service.runs_after_call, only_reads ? 2 : 1) << statement;
    EXPECT_TRUE(service.has_one_time) << statement;
  }
}

}  // namespace
}  // namespace patterns
