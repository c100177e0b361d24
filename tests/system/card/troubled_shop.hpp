#pragma once

#include "checker/load.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "operations/deploy/permissions.hpp"
#include "operations/saga/tracker_client.hpp"
#include "support/campaign.hpp"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"

#include <gmock/gmock.h>
#include <httplib.h>
#include <pqxx/pqxx>

#include <fstream>
#include <mutex>

namespace quadrille {

/// Applies each key once. Unlike local-bank, it makes a second refund of a charge, so that its ledger shows that.
class LedgerBank {
 public:
  /// The amounts of each order in their order, with refunds as negative ones.
  using Ledger = std::map<std::string, std::vector<int>>;

  LedgerBank() {
    server_.set_keep_alive_max_count(1);  // an idle connection would occupy one of the server's few threads
    server_.Post("/charges|/refunds", [this](const httplib::Request& request, httplib::Response& response) {
      const std::scoped_lock lock(mutex_);
      const auto [known, is_new] = answers_.try_emplace(request.get_header_value("Idempotency-Key"));
      if (is_new) known->second = apply(request.path, nlohmann::json::parse(request.body));
      response.status = known->second.contains("error") ? 404 : 200;
      response.set_content(known->second.dump(), "application/json");
    });
    url_ = "http://127.0.0.1:" + std::to_string(server_.bind_to_any_port("127.0.0.1"));
    serving_ = std::jthread([this](const std::stop_token& stopping) {
      const std::stop_callback stop(stopping, [this] { server_.stop(); });
      server_.listen_after_bind();
    });
    EXPECT_TRUE(embedded::await([this] { return server_.is_running(); }, std::chrono::seconds(60)));
  }

  [[nodiscard]] const std::string& url() const { return url_; }
  [[nodiscard]] Ledger ledger() {
    const std::scoped_lock lock(mutex_);
    return ledger_;
  }
  void refund_by_hand(const std::string& order) {
    const std::scoped_lock lock(mutex_);
    ledger_[order].push_back(-ledger_[order].at(0));
  }

 private:
  nlohmann::json apply(const std::string& path, const nlohmann::json& body) {
    if (path == "/charges") {
      const auto id = "ch_" + std::to_string(charges_.size());
      charges_[id] = body;
      ledger_[body.at("order")].push_back(body.at("amount"));
      return {{"id", id}, {"status", "succeeded"}};
    }
    const auto charge = charges_.find(body.at("charge"));
    if (charge == charges_.end()) return {{"error", {{"code", "no_such_charge"}}}};
    ledger_[charge->second.at("order")].push_back(-charge->second.at("amount").get<int>());
    return {{"status", "succeeded"}};
  }

  std::mutex mutex_;
  std::map<std::string, nlohmann::json> answers_;
  std::map<std::string, nlohmann::json> charges_;
  Ledger ledger_;
  std::string url_;
  httplib::Server server_;
  std::jthread serving_;
};

/// Two instances of each participant of troubled_card.cpp and a tracker, with the exported NATS permissions.
class TroubledShop : public ::testing::Test {
 protected:
  using Words = std::vector<std::string>;
  using Filter = saga::TrackerClient::Query;

  void SetUp() override {
    const auto deployed = tool({"deploy", contracts_, "--nats-url", system_.nats_url("deployer")});
    ASSERT_EQ(deployed.exit_code, 0) << deployed.output;
    system_.start_all();
    for (const auto& name : participants_) system_.start(name, 1);
    system_.await_all_ready();
    for (const auto& name : participants_) system_.await_ready(name, 1);
    wait_for("the contracts", [&] {
      const auto contracts = tracker().get("/api/contracts");
      return std::ranges::count_if(contracts, [](const auto& one) { return one["external"] == false; }) == 3;
    });
  }

  /// Throws, because each scenario builds on the one before it.
  void wait_for(const std::string& what, const std::function<bool()>& condition) const {
    const std::chrono::seconds patience(campaign_size(60, 600));
    if (!embedded::await(condition, patience, std::chrono::milliseconds(200)))
      throw std::runtime_error("timed out waiting for " + what + "; the last command printed:\n" +
                               last_output_.substr(0, 2'000) + tracker().get("/api/overview").dump());
  }
  [[nodiscard]] saga::TrackerClient tracker() const { return {"http://" + system_.http("tracker"), "", ""}; }
  [[nodiscard]] int count(const Filter& filter) const { return tracker().get("/api/count", filter).at("count"); }
  void await_count(const Filter& filter, int number) const {
    wait_for(std::to_string(number) + " sagas with " + testing::PrintToString(filter),
             [&] { return count(filter) == number; });
  }
  std::string sql(const std::string& participant, const std::string& statement) {
    pqxx::connection connection(system_.owner_url(participant));
    const auto rows = pqxx::nontransaction(connection).exec(statement);
    return rows.empty() ? "" : rows[0][0].c_str();
  }
  void release_with(const char* fault) const { std::ofstream(faults_ / fault) << "\n"; }
  void repair(const char* fault) const { std::filesystem::remove(faults_ / fault); }

  /// Repeats the request while the service is busy, and returns its status. The instances take turns.
  int post(const std::string& path, const nlohmann::json& body, const std::string& idempotency_key,
           const std::string& caller = "") {
    httplib::Headers headers{{"Idempotency-Key", idempotency_key}};
    if (!caller.empty()) headers.emplace("X-User", caller);
    int status = 0;
    wait_for("an answer to " + path, [&] {
      httplib::Client client("http://" + system_.http("order", ++requests_ % 2));
      const auto answer = client.Post(path, headers, body.dump(), "application/json");
      status = answer && !answer->has_header("Retry-After") ? answer->status : 0;
      return status != 0;
    });
    return status;
  }

  [[nodiscard]] std::map<std::string, std::string> operator_environment() const {
    return {{"QUADRILLE_NATS_URL", system_.nats_url("operator")},
            {"QUADRILLE_TRACKER", "http://" + system_.http("tracker")},
            {"QUADRILLE_TOKEN_FILE", folder_.path() / "tracker-token"},
            {"QUADRILLE_WHO", "ada"},
            {"FAULTS", faults_}};
  }
  Answer command(Words words) {
    words.insert(words.begin(), binaries() / "quadrille");
    auto answer = run(std::move(words), operator_environment());
    last_output_ = answer.output;
    return answer;
  }
  /// Repeats the command until it prints the text, and returns its output.
  std::string await_output(const Words& words, const std::string& text) {
    wait_for(text, [&] { return command(words).output.find(text) != std::string::npos; });
    return last_output_;
  }
  /// An action that times out is safe to repeat.
  std::string act(Words words) {
    words.insert(words.end(), {"--why", "incident 7"});
    wait_for(words.at(1), [&] {
      const auto answer = command(words);
      return answer.exit_code == 0 || answer.output.find("no saga matches") != std::string::npos;  // none is left
    });
    return last_output_;
  }

  const Words participants_{"order", "payment", "shipping"};
  const std::filesystem::path contracts_ = root() / "contracts/card";
  const std::filesystem::path program_ = binaries() / "troubled-card";
  const embedded::TemporaryFolder folder_;
  const std::filesystem::path faults_ = folder_.path();
  LedgerBank bank_;
  dev::System system_{support::on_shared_server(options())};

 private:
  [[nodiscard]] dev::System::Options options() const {
    dev::System::Options options{.folder = folder_.path(), .migrations = root() / "migrations/card"};
    const std::map<std::string, Words> settings{{"order", {"--timeout=Expire=50m"}},
                                                {"payment", {"--bank-url=" + bank_.url(), "--max-attempts=2"}},
                                                {"shipping", {}}};
    for (auto [name, flags] : settings) {
      flags.push_back("--participant=" + name);
      options.services.push_back(
          {.participant = name, .program = program_, .environment = {{"FAULTS", faults_}}, .flags = flags});
    }
    options.services.push_back(dev::tracker_service(binaries(), folder_.path()));
    options.nats_config = deploy::nats_permissions(checker::Contracts({contracts_}, {}).reading().model);
    for (const auto* user : {"deployer", "operator", "tracker", "order", "payment", "shipping"})
      options.nats_environment[deploy::password_variable(user)] = options.nats_passwords[user] = "pw-" + new_uuid();
    return options;
  }

  std::string last_output_;
  int requests_ = 0;
};

}  // namespace quadrille
