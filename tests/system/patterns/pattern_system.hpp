#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/eventually.hpp"
#include "support/patterns/seats/signature.hpp"
#include "support/places.hpp"
#include "support/shared_postgres.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <pqxx/pqxx>

namespace patterns {

using nlohmann::json;

using quadrille::eventually;

/// Participants of patterns_main.cpp on real servers.
class PatternSystem : public ::testing::Test {
 protected:
  void prepare(const std::vector<std::string>& names, bool tracker = false,
               quadrille::dev::System::Options options = {}) {
    options.folder = folder_.path() / "system";
    std::filesystem::create_directories(options.folder);
    for (const auto& name : names) {
      std::filesystem::create_symlink(quadrille::binaries() / "patterns", folder_.path() / name);
      options.services.push_back({name, folder_.path() / name, environment_});
    }
    if (tracker) options.services.push_back(quadrille::dev::tracker_service(quadrille::binaries(), options.folder));
    if (tracker && names.back() == "billing")
      options.services.back().environment["QUADRILLE_EXTERNAL_CONTRACTS"] =
          quadrille::root() / "tests/support/patterns/retail";
    system_ = std::make_unique<quadrille::dev::System>(quadrille::support::on_shared_server(options));
  }
  void start(const std::vector<std::string>& names, int instances = 1) {
    if (!system_) prepare(names);
    for (int instance = 0; instance < instances; ++instance) {
      for (const auto& name : names) system_->start(name, instance);
      for (const auto& name : names) system_->await_ready(name, instance);
    }
  }
  void TearDown() override {
    if (HasFailure() && system_)
      for (const auto& service : system_->services())
        std::cerr << quadrille::embedded::tail(system_->log(service.participant));
  }

  /// Repeats the request while the service is unavailable. The body is its idempotency key.
  httplib::Response post(const std::string& participant, const std::string& path, const json& body,
                         httplib::Headers headers = {}, int instance = 0) {
    headers.emplace("Idempotency-Key", std::to_string(std::hash<json>()(body)));
    httplib::Response response;
    eventually([&] {
      httplib::Client client("http://" + system_->http(participant, instance));
      client.set_read_timeout(100);
      const auto answer = client.Post(path, headers, body.dump(), "application/json");
      if (answer) response = *answer;
      return answer && (response.status == 404 || !response.has_header("Retry-After"));
    });
    return response;
  }
  httplib::Response pay(const std::string& booking, const std::string& delivery, int instance = 0) {
    const json body{{"id", delivery},
                    {"attempt", ++deliveries_},
                    {"data", {{"object", {{"payment_ref", "ref-" + booking}, {"currency", "eur"}}}}}};
    return post("checkout", "/paid", body, {{"X-Signature", seats::signature("test secret", body.dump())}}, instance);
  }

  /// The first value of the result; 0 if there is none.
  std::int64_t sql(const std::string& participant, const std::string& statement) {
    auto& connection = connections_.try_emplace(participant, system_->owner_url(participant)).first->second;
    const auto rows = pqxx::nontransaction(connection).exec(statement);
    return rows.empty() ? 0 : rows[0][0].as<std::int64_t>(0);
  }
  std::int64_t events(const std::string& participant, const std::string& types) {
    return sql(participant, "SELECT count(*) FROM quadrille.events WHERE type ~ '\\.(" + types + ")$'");
  }
  bool records(const std::string& participant, const std::string& types, int count) {
    return eventually([&] { return events(participant, types) >= count; });
  }
  void supply(const std::string& participant, const std::string& rows) {
    sql(participant, "INSERT INTO quadrille.quantities (resource, total) VALUES " + rows);
  }
  std::int64_t total(const std::string& participant, const std::string& resource) {
    return sql(participant, "SELECT total FROM quadrille.quantities WHERE resource = '" + resource + "'");
  }

  quadrille::jetstream::JetStreamSettings store_login() {
    return {.url = system_->nats_url("deployer"), .client_name = "deployer"};
  }
  /// Publishes as the existing JSON service, and first creates its stream.
  void store_publishes(const std::string& type, int order) {
    const auto send = [&](const std::string& subject, const json& body) {
      ASSERT_TRUE(eventually([&] {
        return store_->request({subject, {}, body.dump()}, std::chrono::seconds(5)).value_or("error").find("error") ==
               std::string::npos;
      }));
    };
    if (!store_) {
      store_ = std::make_unique<quadrille::jetstream::ServerApi>(store_login());
      send("$JS.API.STREAM.CREATE.STORE", {{"name", "STORE"}, {"subjects", {"store.>"}}});
    }
    send("store.events",
         {{"id", type + std::to_string(order)}, {"type", type}, {"data", {{"order_id", order}, {"cents", order}}}});
  }

  std::map<std::string, std::string> environment_{{"QUADRILLE_LEASE_TIME", "3s"}};
  quadrille::embedded::TemporaryFolder folder_;
  std::unique_ptr<quadrille::dev::System> system_;
  std::unique_ptr<quadrille::jetstream::ServerApi> store_;
  std::map<std::string, pqxx::connection> connections_;
  std::atomic<int> deliveries_ = 0;
};

}  // namespace patterns
