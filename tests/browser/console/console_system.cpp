#include "console_system.hpp"

#include "local_servers/embedded/probe.hpp"
#include "support/deployment/registry.hpp"
#include "support/places.hpp"
#include "support/shared_postgres.hpp"

#include <httplib.h>
#include <pqxx/pqxx>

#include <algorithm>
#include <fstream>
#include <regex>
#include <sstream>
#include <stdexcept>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

/// What fails is parked soon.
std::vector<dev::ServiceSpec> impatient_services(const std::string& payment_program, int max_attempts) {
  auto specs = shop::shop_services(binaries());
  for (auto& spec : specs) {
    if (spec.participant == "payment") spec.program = binaries() / payment_program;
    spec.environment["QUADRILLE_MAX_ATTEMPTS"] = std::to_string(max_attempts);
    spec.environment["QUADRILLE_FIRST_RETRY"] = "20ms";
  }
  return specs;
}

std::string quoted(const std::string& text) { return "'" + std::regex_replace(text, std::regex("'"), "''") + "'"; }

}  // namespace

ConsoleSystem::ConsoleSystem(const std::string& payment_program, int max_attempts)
    : system_(support::on_shared_server(
          {.folder = folder_.path(), .services = impatient_services(payment_program, max_attempts)})),
      opening_{.cents_by_customer = {{"ada", 100'000'000}}, .pieces_by_item = {{"clock", 1'000'000}}},
      tracker_database_(system_.postgres().conninfo("tracker")) {
  shop::open_shop(system_, opening_);
  std::ofstream(folder_.path() / "token") << token << "\n";
  sql(system_.postgres().conninfo("postgres"), "CREATE DATABASE tracker");
  system_.start_all();
  system_.await_all_ready();
  // A service can be ready before it has registered its contract.
  const auto registered = [&] {
    return deploy::read_registry({.url = system_.nats_url("tracker"), .client_name = "tester"}).size() >=
           system_.services().size();
  };
  if (!embedded::await(registered, std::chrono::seconds(30))) throw std::runtime_error("a contract is not registered");
}

embedded::Command ConsoleSystem::command(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), (binaries() / "quadrille-tracker").string());
  return {.arguments = std::move(arguments),
          .environment = {{"QUADRILLE_NATS_URL", system_.nats_url("tracker")},
                          {"QUADRILLE_DATABASE_URL", tracker_database()},
                          {"QUADRILLE_TOKEN_FILE", (folder_.path() / "token").string()}},
          .output = folder_.path() / ("tracker-" + std::to_string(starts_) + ".log")};
}

void ConsoleSystem::start_tracker(const std::string& http, std::vector<std::string> arguments) {
  tracker_.reset();
  ++starts_;
  const bool open_to_all = arguments.empty() || arguments.front() == "--trace-url";
  arguments.insert(arguments.begin(), {"--http", http});
  const auto started = command(std::move(arguments));
  tracker_.emplace(started);
  std::smatch match;
  std::string log;
  const auto ready = [&] {
    log = content(started.output);
    return std::regex_search(log, match, std::regex("http on port ([0-9]+)"));
  };
  if (!embedded::await(ready, std::chrono::seconds(30))) throw std::runtime_error("the tracker: " + log);
  port_ = std::stoi(match[1].str());
  // It takes requests before it has reached its database.
  if (http.starts_with("127.") && !embedded::await(
                                      [&] {
                                        const auto answer = httplib::Client("127.0.0.1", port_).Get("/ready");
                                        return answer && answer->status == 200;
                                      },
                                      std::chrono::seconds(30)))
    throw std::runtime_error("the tracker does not become ready: " + content(started.output));
  const auto knows_all_contracts = [&] {
    const auto contracts = get("/api/contracts");
    return std::ranges::count(contracts, false, [](const nlohmann::json& one) {
             return one["external"].get<bool>();
           }) == std::ssize(system_.services());
  };
  if (open_to_all && !embedded::await(knows_all_contracts, std::chrono::seconds(30)))
    throw std::runtime_error("the tracker does not learn all contracts: " + content(started.output));
}

std::pair<int, std::string> ConsoleSystem::run_tracker(std::vector<std::string> arguments) {
  ++starts_;
  const auto started = command(std::move(arguments));
  embedded::ChildProcess process(started);
  const int code = process.wait(std::chrono::seconds(20)).value_or(-1);
  return {code, content(started.output)};
}

void ConsoleSystem::place(int orders, const std::string& order_id) {
  httplib::Client edge("http://" + system_.http("order"));
  for (int i = 0; i < orders; ++i) {
    nlohmann::json order{{"customer_id", "ada"}, {"item", "clock"}, {"quantity", 1}, {"amount_cents", 2500}};
    order["order_id"] = i == 0 && !order_id.empty() ? order_id : "o-" + std::to_string(placed_);
    const httplib::Headers headers{{"Idempotency-Key", std::to_string(placed_++)}};
    std::string last;
    const auto accepted = [&] {
      const auto answer = edge.Post("/orders", headers, order.dump(), "application/json");
      last = answer ? answer->body : "no answer";
      return answer && answer->status == 201;
    };
    if (!embedded::await(accepted, std::chrono::seconds(30))) throw std::runtime_error("an order was refused: " + last);
  }
}

httplib::Client ConsoleSystem::client() const {
  httplib::Client made("127.0.0.1", port_);
  made.set_read_timeout(60);
  return made;
}

nlohmann::json ConsoleSystem::parked() const {
  nlohmann::json answer;
  const auto complete = [&] {
    answer = get("/api/parked");
    return answer["silent"].empty();
  };
  if (!embedded::await(complete, std::chrono::seconds(30))) throw std::runtime_error("silent: " + answer.dump());
  return answer["messages"];
}

nlohmann::json ConsoleSystem::get(const std::string& path) const {
  const auto answer = client().Get(path);
  if (!answer || answer->status != 200)
    throw std::runtime_error(path + ": " +
                             (answer ? std::to_string(answer->status) + " " + answer->body : "no answer"));
  return nlohmann::json::parse(answer->body);
}

bool ConsoleSystem::await_sagas(const std::string& state, std::size_t number) const {
  return embedded::await(
      [&] {
        std::size_t found = 0;
        const auto overview = get("/api/overview");
        for (const auto& saga : overview["sagas"]) found += saga["states"].value(state, std::size_t{0});
        return found == number;
      },
      std::chrono::seconds(60));
}

void ConsoleSystem::break_the_card_network(const std::string& error, bool after_pivot) const {
  // 55000 is one of the states after which a step is tried again.
  sql(system_.owner_url("payment"),
      "CREATE OR REPLACE FUNCTION public.away() RETURNS trigger LANGUAGE plpgsql AS $away$ BEGIN RAISE EXCEPTION "
      "USING ERRCODE = '55000', MESSAGE = " +
          quoted(error) + "; END $away$; CREATE TRIGGER away BEFORE " + (after_pivot ? "DELETE" : "INSERT") +
          " ON quadrille.holds FOR EACH ROW EXECUTE FUNCTION public.away()");
}

void ConsoleSystem::mend_the_card_network() const {
  sql(system_.owner_url("payment"), "DROP TRIGGER away ON quadrille.holds");
}

void ConsoleSystem::sql(const std::string& conninfo, const std::string& statement) const {
  pqxx::connection connection(conninfo);
  pqxx::nontransaction work(connection);
  work.exec(statement);
}

}  // namespace quadrille
