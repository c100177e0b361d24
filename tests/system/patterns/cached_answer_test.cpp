// Steps that run again because their rows have changed during a call.
#include "postgres/postgres_store.hpp"
#include "system/patterns/scripted_sales.hpp"

namespace patterns {
namespace {

/// The step finds no tax rate, and another program stores one while the step asks its provider.
class CachedAnswer : public ScriptedSales {
 protected:
  void run(Code code) {
    create("CREATE TABLE taxes (town text PRIMARY KEY, percent int)");
    Scripted service;
    service.on_charge = std::move(code);
    Runtime runtime(service, settings_of(0, embedded::free_port()));
    runtime.start();
    submit(runtime, 0);
    EXPECT_TRUE(eventually([&] { return events("kiosk", "Charged|Declined") + parked() > 0; }));
  }
  std::int64_t parked() { return sql("kiosk", "SELECT count(*) FROM quadrille.waiting WHERE state = 4"); }
  std::string listed() {
    const auto store = postgres::connect({.url = system_->service_url("kiosk")});
    std::string requests;
    for (const auto& call : store->begin()->calls().unknown({}, 10)) requests += call.request + ";";
    return requests;
  }

  static std::optional<int> stored(Step& step) {
    const auto rows = step.query<int>("SELECT percent FROM taxes WHERE town = 'Ely'");
    return rows.empty() ? std::nullopt : std::optional(std::get<0>(rows[0]));
  }
  void store_elsewhere(int percent) {
    pqxx::connection connection(system_->owner_url("kiosk"));
    pqxx::nontransaction(connection).exec("INSERT INTO taxes VALUES ('Ely', " + std::to_string(percent) + ")");
  }
  int ask(Step& step, int stored_elsewhere = 19) {
    return step.call("tax",
                     [&](const auto&) {
                       store_elsewhere(stored_elsewhere);
                       return 19;
                     },
                     {.keeps_keys = std::chrono::hours(6)});
  }
  static void store(Step& step, int percent) {
    step.query("INSERT INTO taxes VALUES ('Ely', $1) ON CONFLICT (town) DO UPDATE SET percent = $1", percent);
  }
  void charge(Step& step, int percent) {
    step.call("charge " + std::to_string(100 + percent),
              [&](const auto&) {
                if (failures_-- > 0) throw Error(Disposition::retry, "the bank is busy");
                ++charges_;
              },
              {.keeps_keys = std::chrono::hours(6)});
  }

  std::atomic<int> charges_ = 0;
  std::atomic<int> failures_ = 0;
};

class CachedAnswerInOrder : public CachedAnswer, public ::testing::WithParamInterface<const char*> {};

/// The second run finds the rate, and does not ask for it.
TEST_P(CachedAnswerInOrder, IsListedOrParkedAndNeverChargesTwice) {
  const std::string_view order = GetParam();
  failures_ = order.ends_with("retried") ? 1 : 0;
  run([&](Step& step, int) {
    const bool is_stored = stored(step).has_value();
    std::istringstream actions(GetParam());
    for (std::string action; std::getline(actions, action, '_');) {
      if (action == "ask" && !is_stored) ask(step);
      if (action == "read" && !is_stored) step.read("tax", [&] { store_elsewhere(19); });
      if (action == "store" && !is_stored) store(step, 19);
      if (action == "charge") charge(step, 19);
    }
    return true;
  });
  // A new call may replace the omitted one, and an omitted later call may have reversed the charge.
  const bool is_doubtful = order == "ask_store_charge" || order == "charge_ask_store";
  EXPECT_EQ(parked(), is_doubtful ? 1 : 0);
  EXPECT_EQ(charges_, order == "ask_store_charge" ? 0 : 1);
  if (is_doubtful) return;
  EXPECT_EQ(events("kiosk", "Charged"), 1);
  EXPECT_EQ(listed(), order.starts_with("ask") ? "tax;" : "");
}

INSTANTIATE_TEST_SUITE_P(Orders, CachedAnswerInOrder,
                         ::testing::Values("ask_charge_store", "charge_ask_store", "ask_store_charge",
                                           "read_store_charge", "read_store_charge_retried"),
                         [](const auto& order) { return std::string(order.param); });

TEST_F(CachedAnswer, ChangedChargeIsParked) {
  run([&](Step& step, int) {
    const auto known = stored(step);
    const int percent = known ? *known : ask(step, 20);
    if (known) step.query("TABLE tally");
    charge(step, percent);
    store(step, percent);
    step.query("TABLE tally");
    step.call("mail", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
    return true;
  });
  EXPECT_EQ(parked(), 1);
  EXPECT_EQ(charges_, 1);
}

TEST_F(CachedAnswer, ChargeThatTheFirstRunHasReversedIsParked) {
  run([&](Step& step, int) {
    const bool is_stored = stored(step).has_value();
    charge(step, 19);
    if (is_stored) return true;
    step.call("refund", [&](const auto&) { store_elsewhere(19); }, {.keeps_keys = std::chrono::hours(6)});
    store(step, 19);
    return false;
  });
  EXPECT_EQ(parked(), 1);
}

}  // namespace
}  // namespace patterns
