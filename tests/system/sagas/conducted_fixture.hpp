#pragma once

#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "load/shop_opening.hpp"
#include "support/places.hpp"
#include "support/shared_postgres.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <pqxx/pqxx>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace orchestrated {

/// An order of the conducted shop. Whoever is not ada has no money, and of what is not a clock there is nothing.
struct Order {
  std::string id;
  std::string customer = "ada";
  std::string item = "clock";
};

/// The conducted shop over servers of its own, with money and clocks for `enough` orders of 100 cents.
class ConductedFixture : public ::testing::Test {
 protected:
  static constexpr int enough = 100'000;
  static constexpr const char* ends = "(type LIKE '%.CheckoutCompleted' OR type LIKE '%.CheckoutCancelled')";

  /// How this shop differs from the usual one.
  struct Variant {
    std::string conductor = "orchestrated-checkout";  ///< the program that plays the checkout
    int max_attempts = 1000;                          ///< of a step, before its message is parked
    bool with_tracker = false;
  };

  ConductedFixture() : ConductedFixture(Variant{}) {}
  explicit ConductedFixture(const Variant& variant)
      : system_(quadrille::support::on_shared_server({.folder = folder_.path(), .services = services(variant)})) {
    put("till", "account/ada", 100 * enough);
    put("shelf", "item/clock", enough);
  }

  void sql(const std::string& participant, const std::string& statements) const {
    static_cast<void>(query(participant, statements));
  }
  [[nodiscard]] pqxx::result query(const std::string& participant, const std::string& text) const {
    const std::scoped_lock lock(connections_mutex_);
    auto& connection = connections_.try_emplace(participant, system_.owner_url(participant)).first->second;
    return pqxx::nontransaction(connection).exec(text);
  }
  [[nodiscard]] std::int64_t number(const std::string& participant, const std::string& text) const {
    return query(participant, text)[0][0].as<std::int64_t>();
  }
  /// Events of a participant that meet the condition.
  [[nodiscard]] std::int64_t events(const std::string& participant, const std::string& condition) const {
    return number(participant, "SELECT count(*) FROM quadrille.events WHERE " + condition);
  }

  /// Those of the dead, else whoever comes after them waits until they run out. Shorter ones would be lost by the
  /// living on a busy machine, and what is published again then is a boundary that comes too early.
  void end_leases(const std::string& participant) const {
    sql(participant, "UPDATE quadrille.leases SET expires_at = now()");
  }
  /// Has tried again at once what is put off, but for what is being tried.
  void hurry(const std::string& participant) const {
    sql(participant,
        "UPDATE quadrille.waiting SET due_at = now() WHERE (consumer, message_id) IN (SELECT consumer, message_id FROM "
        "quadrille.waiting WHERE due_at > now() FOR UPDATE SKIP LOCKED)");
  }
  /// For orders that meet the condition on `NEW.key`, no time limit runs out before the pivot or a compensation is
  /// commanded. The trigger runs at the commit, when the transition's commands are recorded.
  void suspend_early_time_limits(const std::string& condition = "true") const {
    sql("checkout",
        "CREATE FUNCTION public.suspend() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
        "UPDATE quadrille.deadlines SET due_at = now() + interval '2 hours' "
        "WHERE id = NEW.id AND due_at < now() + interval '1 hour' AND NOT EXISTS (SELECT FROM quadrille.events "
        "WHERE saga_id = NEW.saga_id AND (type LIKE '%.CapturePayment' OR type LIKE '%.VoidPayment')); "
        "RETURN NULL; END $$;"
        "CREATE CONSTRAINT TRIGGER suspend AFTER INSERT OR UPDATE ON quadrille.deadlines DEFERRABLE INITIALLY DEFERRED "
        "FOR EACH ROW WHEN (" +
            condition + ") EXECUTE FUNCTION public.suspend()");
  }

  /// One try to place it; whether it was taken.
  [[nodiscard]] bool place(const Order& order) const {
    httplib::Client client("http://" + system_.http("checkout"));
    client.set_read_timeout(60);
    const nlohmann::json body{{"order_id", order.id},
                              {"customer_id", order.customer},
                              {"item", order.item},
                              {"quantity", 1},
                              {"amount_cents", "100"}};
    const auto answer = client.Post("/checkouts", {{"Idempotency-Key", order.id}}, body.dump(), "application/json");
    return answer && answer->status == 201;
  }
  /// As a customer does, again and again until it is taken.
  void insist(const std::vector<Order>& orders) const {
    for (const auto& order : orders)
      EXPECT_TRUE(quadrille::embedded::await([&] { return place(order); }, std::chrono::seconds(60))) << order.id;
  }

  /// Every saga has one end; nobody did anything twice, nothing was undone past the pivot, and the books are right.
  void expect_sound(std::int64_t sagas) const {
    EXPECT_EQ(events("checkout", "type LIKE '%.CheckoutStarted'"), sagas);
    EXPECT_EQ(events("checkout", ends), sagas);
    for (const auto* participant : {"checkout", "till", "shelf", "parcels"})
      for (const auto& row :
           query(participant, "SELECT saga_id, type, count(*) FROM quadrille.events WHERE source = '" +
                                  std::string(participant) + "' AND type NOT LIKE 'quadrille.%' AND type NOT LIKE " +
                                  "'%.CheckoutMoved' AND category NOT LIKE 'checkout\\_%' GROUP BY 1, 2 HAVING " +
                                  "count(*) > 1"))
        ADD_FAILURE() << participant << " has said " << row[1].c_str() << ' ' << row[2].c_str() << " times in saga "
                      << row[0].c_str();
    const auto sold = events("checkout", "type LIKE '%.CheckoutCompleted'");
    for (const auto& [participant, event] : std::map<std::string, std::string>{
             {"till", "PaymentCaptured"}, {"shelf", "StockDispatched"}, {"parcels", "ParcelBooked"}})
      EXPECT_EQ(events(participant, "type LIKE '%." + event + "'"), sold) << event;
    EXPECT_EQ(events("checkout",
                     "(type LIKE '%.VoidPayment' OR type LIKE '%.ReleaseStock') AND saga_id IN (SELECT saga_id FROM "
                     "quadrille.events WHERE type LIKE '%.CapturePayment')"),
              0)
        << "something is undone past the pivot";
    EXPECT_EQ(number("till", "SELECT total FROM quadrille.quantities"), 100 * (enough - sold));
    EXPECT_EQ(number("shelf", "SELECT total FROM quadrille.quantities"), enough - sold);
    for (const auto* participant : {"till", "shelf"})
      EXPECT_EQ(number(participant, "SELECT held FROM quadrille.quantities"), 0) << participant;
    EXPECT_GT(sold, 0);
    EXPECT_LT(sold, sagas);
  }

  quadrille::embedded::TemporaryFolder folder_;
  quadrille::dev::System system_;
  mutable std::mutex connections_mutex_;
  mutable std::map<std::string, pqxx::connection> connections_;

 private:
  [[nodiscard]] std::vector<quadrille::dev::ServiceSpec> services(const Variant& variant) const {
    auto specs = quadrille::shop::orchestrated_services(quadrille::binaries());
    specs.front().program = quadrille::binaries() / variant.conductor;
    for (auto& spec : specs)
      spec.environment = {{"QUADRILLE_LOG_LEVEL", "warn"},
                          {"QUADRILLE_FIRST_RETRY", "20ms"},
                          {"QUADRILLE_MAX_ATTEMPTS", std::to_string(variant.max_attempts)}};
    if (variant.with_tracker) specs.push_back(quadrille::dev::tracker_service(quadrille::binaries(), folder_.path()));
    return specs;
  }
  void put(const std::string& participant, const std::string& resource, int amount) const {
    sql(participant, "INSERT INTO quadrille.quantities (resource, total) VALUES ('" + resource + "', " +
                         std::to_string(amount) + ")");
  }
};

}  // namespace orchestrated
