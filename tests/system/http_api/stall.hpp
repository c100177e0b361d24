#pragma once

#include "adapters/servers/helpers.hpp"
#include "memory/memory_broker.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/testing/message.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "stall.steps.hpp"
#include "support/temporary_database.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

namespace stall {

struct Counter : steps::Counter {
  SellResult sell(const Placed&, quadrille::Step&) override {
    return quadrille::testing::message<Refused>(R"pb(
      reason: "sold out"
      email: "ada@example.org"
      account: "a-1"
      note: "(erased)"
      address { country: "NO" street: "Secret Lane" }
      earlier { country: "SE" street: "Secret Road" }
      by_use {
        key: "bill"
        value { country: "DK" street: "Secret Way" }
      }
      details { type_url: "types/unknown.Secret" value: "Secret" }
      extras {
        key: "Secret"
        value { type_url: "types/unknown.Secret" }
      }
    )pb");
  }
};

/// A service with its HTTP API, on a database that has 120 orders of ada and one of bob.
class Stall : public ::testing::Test, public quadrille::runtime::Stopper {
 protected:
  Stall() {
    as_owner(
        "CREATE TABLE orders (id int PRIMARY KEY, account text, cents int); GRANT ALL ON orders TO quadrille_service;"
        "INSERT INTO orders SELECT n, CASE WHEN n > 120 THEN 'bob & co+' ELSE 'ada' END, 10 * n "
        "FROM generate_series(1, 121) n");
    edge_.command<Order>("/orders", "Place");
    settings_.instance = "test";
    settings_.http = "127.0.0.1:0";
  }
  void stop_because(const std::string& reason) override { FAIL() << reason; }

  void start() { start(counter_); }
  template <class Service>
  void start(Service& participant) {
    part_.emplace(quadrille::detail::inspected(participant));
    store_ = quadrille::postgres::connect(postgres_);
    source_.emplace(*store_);
    service_.emplace(*part_, edge_, *store_, *source_, broker_, clock_, log_, instruments_, *this, settings_);
    port_ = service_->http_port();
  }
  void stop() {
    service_.reset();
    source_.reset();
    store_.reset();
  }
  std::string as_owner(const std::string& statements) { return owner_.sql(statements); }
  httplib::Response send(const httplib::Request& request) {
    httplib::Client client("127.0.0.1", port_);
    client.set_url_encode(false);
    client.set_read_timeout(120);
    const auto result = client.send(request);
    if (!result) throw std::runtime_error(httplib::to_string(result.error()));
    return *result;
  }
  httplib::Response get(const std::string& address) { return send({.method = "GET", .path = address}); }
  nlohmann::json body_of(const std::string& address) { return nlohmann::json::parse(get(address).body); }
  httplib::Response order(const std::string& id) {
    return send({.method = "POST",
                 .path = "/orders",
                 .headers = {{"Idempotency-Key", id}, {"Prefer", "wait=30"}},
                 .body = nlohmann::json{{"id", id}}.dump()});
  }

  quadrille::support::TemporaryDatabase database_;
  quadrille::servers::Client owner_{database_.owner_url()};
  quadrille::postgres::PostgresSettings postgres_{.url = database_.service_url()};
  quadrille::runtime::Settings settings_;
  int port_ = 0;
  quadrille::Edge edge_;
  Counter counter_;
  std::optional<quadrille::runtime::Part> part_;
  quadrille::SystemClock clock_;
  quadrille::memory::MemoryBroker broker_;
  quadrille::telemetry::Log log_{"counter", quadrille::telemetry::Level::warn, quadrille::telemetry::Format::text};
  quadrille::telemetry::Instruments instruments_{"counter"};
  std::unique_ptr<quadrille::Store> store_;
  std::optional<quadrille::runtime::PollingSource> source_;
  std::optional<quadrille::runtime::Service> service_;
};

}  // namespace stall
