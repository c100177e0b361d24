#pragma once

#include "jetstream/server_api.hpp"
#include "support/data_loss.hpp"
#include "support/shared_postgres.hpp"
#include "system/engine/ticket_system.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include <sstream>

namespace quadrille {

using ::testing::HasSubstr;

class RecoveryFixture : public TicketSystem {
 protected:
  static constexpr const char* contracts = "tests/system/engine/tickets";

  void prepare_with(dev::System::Options options) {
    const Environment till{{"TICKETS_FOLDER", folder_.path()}};
    auto desk = till;
    desk["TICKETS_DESK"] = "1";
    options.folder = folder_.path() / "system";
    options.services.push_back({"desk", binaries() / "tickets", desk});
    options.services.push_back({"till", binaries() / "tickets", till});
    system_ = std::make_unique<dev::System>(support::on_shared_server(std::move(options)));
  }
  void launch(const std::string& participant) {
    system_->start(participant);
    system_->await_ready(participant);
  }
  void launch() {
    launch("till");
    launch("desk");
  }
  void halt(const std::string& participant) { system_->process(participant).stop(std::chrono::seconds(60)); }
  void halt() {
    halt("desk");
    halt("till");
  }
  /// The log of a start that fails.
  std::string refusal() {
    std::filesystem::remove(system_->log("till"));
    system_->start("till");
    EXPECT_NE(system_->process("till").wait(std::chrono::seconds(60)).value_or(0), 0);
    return content(system_->log("till"));
  }

  /// Slower polling, for conditions that start a program.
  static bool in_time(const std::function<bool()>& condition) {
    return embedded::await(condition, std::chrono::seconds(90), std::chrono::milliseconds(300));
  }
  /// Orders tickets, each with one call to the provider, and waits until the orders are published.
  void sell(int tickets) {
    order(tickets, "Charge:call");
    ASSERT_TRUE(in_time([&] { return count("outbox", "desk") == 0; }));
  }
  void expect_each_charged_once() {
    EXPECT_TRUE(
        in_time([&] { return count("events WHERE type = 'tickets.Charged'") == ordered_ && count("outbox") == 0; }));
    EXPECT_EQ(distinct_calls(), static_cast<std::size_t>(ordered_));
  }
  void await_checkpoints() {
    for (const auto* participant : {"desk", "till"})
      ASSERT_TRUE(in_time([&] {
        return count("checkpoints WHERE published >= ALL (SELECT position FROM quadrille.events)", participant) > 0;
      }));
  }

  nlohmann::json nats(const std::string& action, const nlohmann::json& body = nullptr) {
    const jetstream::ServerApi api({.url = system_->nats_url("deployer"), .client_name = "deployer"});
    return nlohmann::json::parse(
        api.request({"$JS.API." + action, {}, body.is_null() ? "" : body.dump()}, std::chrono::seconds(60))
            .value_or("{}"));
  }
  void edit_stream(const nlohmann::json& changes) {
    auto config = nats("STREAM.INFO.EVT")["config"];
    config.update(changes);
    ASSERT_FALSE(nats("STREAM.UPDATE.EVT", config).contains("error"));
  }
  /// Repeats the command if a busy server made it fail.
  std::string recover(int exit_code, const std::vector<std::string>& arguments = {}) {
    Answer answer;
    for (int tries = 0; tries < 3 && answer.exit_code != exit_code && answer.exit_code != 0 && answer.exit_code != 1;
         ++tries)
      answer = support::recover(*system_, contracts, arguments);
    EXPECT_EQ(answer.exit_code, exit_code) << answer.output;
    return answer.output;
  }
  httplib::Response get(const std::string& participant, const std::string& path) {
    httplib::Client client("http://" + system_->http(participant));
    client.set_read_timeout(60);
    const auto response = client.Get(path);
    return response ? *response : httplib::Response();
  }
  /// The log gives the cause of a failing health check, and /ready does not.
  bool reports(const std::string& participant, const std::string& cause) {
    const auto has_cause = [&] {
      std::istringstream lines(content(system_->log(participant)));
      for (std::string line; std::getline(lines, line);)
        if (line.contains(participant == "tracker" ? "projection paused" : "health check") && line.contains(cause))
          return true;
      return false;
    };
    return in_time(has_cause) && !get(participant, "/ready").body.contains(cause);
  }
};

}  // namespace quadrille
