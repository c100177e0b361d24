#pragma once

#include "core/uuid.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/eventually.hpp"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <pqxx/pqxx>

#include <fstream>
#include <optional>
#include <set>
#include <sstream>

namespace quadrille {

/// The participants of tickets_main.cpp on real servers.
class TicketSystem : public ::testing::Test {
 protected:
  using Environment = std::map<std::string, std::string>;

  void prepare(Environment till = {}, std::size_t nats_servers = 1) {
    const Environment common{{"TICKETS_FOLDER", folder_.path()}, {"QUADRILLE_STOP_TIMEOUT", "1s"}};
    auto desk = common;
    desk["TICKETS_DESK"] = "1";
    till.insert(common.begin(), common.end());
    system_ = std::make_unique<dev::System>(support::on_shared_server(
        {.folder = folder_.path() / "system",
         .services = {{"desk", binaries() / "tickets", desk}, {"till", binaries() / "tickets", till}},
         .nats_servers = nats_servers}));
    if (partitions_ == 1) return;
    ASSERT_EQ(tool({"deploy", "tests/system/engine/tickets", "--partitions", std::to_string(partitions_), "--nats-url",
                    system_->nats_url("")})
                  .exit_code,
              0);
  }
  void start(Environment till = {}) {
    prepare(std::move(till));
    system_->start_all();
    system_->await_all_ready();
  }
  void TearDown() override {
    if (HasFailure() && system_) std::cerr << embedded::tail(system_->log("till"));
  }

  struct Reply {
    int status = 0;
    std::string retry_after;
  };
  /// Sends the command again if it has spent its 10 s in the queue. Any other 503 is returned.
  Reply post(const std::string& step, const std::string& ticket, const std::string& key = new_uuid(), int instance = 0,
             const std::string& more_fields = "") {
    httplib::Client client("http://" + system_->http(step == "Open" ? "till" : "desk", instance));
    client.set_read_timeout(100);
    Reply reply;
    eventually([&] {
      const auto answer = client.Post("/" + step, {{"Idempotency-Key", key}},
                                      R"({"ticket": ")" + ticket + "\"" + more_fields + "}", "application/json");
      reply = answer ? Reply{answer->status, answer->get_header_value("Retry-After")} : Reply{};
      return reply.status != 503 || answer->body.find("waited too long") == std::string::npos;
    });
    return reply;
  }
  void send(const std::string& step, const std::string& ticket) { ASSERT_EQ(post(step, ticket).status, 201); }
  void order(int count, const std::string& script = "plain") {
    for (int i = 0; i < count; ++i) send("Order", std::to_string(++ordered_) + " " + script);
  }
  /// Afterwards Charge runs without an attempt, unless the machine is very busy.
  void warm_up() {
    order(20);
    ASSERT_TRUE(charged(ordered_));
  }
  void release() { std::ofstream(folder_.path() / "released") << "yes"; }
  void fire_timers() { sql("UPDATE quadrille.deadlines SET due_at = now()"); }

  std::string sql(const std::string& statement, const std::string& participant = "till") {
    auto& connection = connections_.try_emplace(participant, system_->owner_url(participant)).first->second;
    const auto rows = pqxx::nontransaction(connection).exec(statement);
    return rows.empty() ? "" : rows[0][0].c_str();
  }
  int count(const std::string& rows, const std::string& participant = "till") {
    return std::stoi(sql("SELECT count(*) FROM quadrille." + rows, participant));
  }
  std::string history(const std::string& ticket) {
    return sql("SELECT string_agg(substr(type, 9), ' ' ORDER BY version) FROM quadrille.events WHERE key = '" + ticket +
               "'");
  }
  std::multiset<std::string> calls() {
    std::multiset<std::string> lines;
    std::ifstream file(folder_.path() / "calls");
    for (std::string line; std::getline(file, line);) lines.insert(line);
    return lines;
  }
  std::size_t distinct_calls() {
    const auto all = calls();
    return std::set(all.begin(), all.end()).size();
  }
  /// Of the first series of till whose line starts with the name and contains the label; -1 if there is none.
  double metric(const std::string& name, const std::string& label = "", int instance = 0) {
    const auto answer = httplib::Client("http://" + system_->http("till", instance)).Get("/metrics");
    std::istringstream lines(answer ? answer->body : "");
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with(name + "{") && line.find(label) != std::string::npos)
        return std::stod(line.substr(line.rfind(' ')));
    return -1;
  }

  bool charged(int number) {
    return eventually([&] { return count("events WHERE type = 'tickets.Charged'") == number; });
  }
  bool called(std::size_t number) {
    return eventually([&] { return calls().size() >= number; });
  }

  embedded::TemporaryFolder folder_;
  std::unique_ptr<dev::System> system_;
  std::map<std::string, pqxx::connection> connections_;
  int partitions_ = 1;
  int ordered_ = 0;
};

}  // namespace quadrille
