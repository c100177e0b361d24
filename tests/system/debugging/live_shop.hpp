#pragma once

#include "load/load.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/input_files.hpp"
#include "support/shared_postgres.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>
#include <pqxx/pqxx>

#include <map>

namespace quadrille {

/// The shop on real servers, with shop-mutant as its payment service.
class LiveShop : public InputFiles {
 protected:
  using Environment = std::map<std::string, std::string>;
  static constexpr std::uint64_t overflowing_amount = UINT64_MAX;

  static std::string program(const std::string& name) { return binaries() / ("shop-" + name); }

  void start(const Environment& environment = {}) {
    auto services = shop::shop_services(binaries());
    for (auto& service : services) {
      service.environment.insert(environment.begin(), environment.end());
      if (service.participant == "payment") service.program = program("mutant");
    }
    system_ =
        std::make_unique<dev::System>(support::on_shared_server({.folder = servers_.path(), .services = services}));
    shop::open_shop(*system_, {.cents_by_customer = {{"ada", 100'000}}, .pieces_by_item = {{"clock", 100}}});
    system_->start_all();
    system_->await_all_ready();
  }

  /// Returns the saga id.
  std::string order(const std::string& id, std::uint64_t cents = 1900, int quantity = 1,
                    httplib::Headers headers = {}) {
    const nlohmann::json body{
        {"order_id", id}, {"customer_id", "ada"}, {"item", "clock"}, {"quantity", quantity}, {"amount_cents", cents}};
    headers.emplace("Idempotency-Key", id);
    httplib::Client client("http://" + system_->http("order"));
    client.set_read_timeout(60);
    const auto answer = client.Post("/orders", headers, body.dump(), "application/json");
    if (!answer || answer->status != 201) throw std::runtime_error("order " + id + " was refused");
    return nlohmann::json::parse(answer->body).at("saga_id");
  }

  /// The first value of the result.
  std::string sql(const std::string& participant, const std::string& statement) {
    auto& connection = connections_.try_emplace(participant, system_->owner_url(participant)).first->second;
    const auto rows = pqxx::nontransaction(connection).exec(statement);
    return rows.empty() ? "" : rows[0][0].c_str();
  }

  void await_rows(const std::string& participant, const std::string& table, int count) {
    const auto reached = [&] {
      return sql(participant, "SELECT count(*) FROM quadrille." + table) == std::to_string(count);
    };
    if (!embedded::await(reached, std::chrono::seconds(60))) throw std::runtime_error("timed out waiting for " + table);
  }

  void await_finished(int orders) {
    await_rows("order", "events WHERE type ~ 'Confirmed|Rejected'", orders);
    await_rows("order", "outbox", 0);
  }

  Answer cli(std::vector<std::string> arguments, Environment environment = {}) {
    arguments.insert(arguments.begin(), binaries() / "quadrille");
    environment["QUADRILLE_NATS_URL"] = system_->nats_url("operator");
    return run(std::move(arguments), std::move(environment));
  }

  dev::System& system() { return *system_; }

 private:
  embedded::TemporaryFolder servers_;
  std::unique_ptr<dev::System> system_;
  std::map<std::string, pqxx::connection> connections_;
};

}  // namespace quadrille
