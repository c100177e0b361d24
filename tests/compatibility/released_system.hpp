#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/eventually.hpp"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"

#include <gmock/gmock.h>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <openssl/hmac.h>

#include <array>
#include <fstream>
#include <iomanip>
#include <memory>
#include <regex>
#include <set>
#include <sstream>
#include <stdexcept>

namespace quadrille {

inline std::string released(int format, const std::string& file) {
  return root() / "tests/compatibility/released" / std::to_string(format) / file;
}

/// The folder of the programs of all formats but the newest.
inline std::filesystem::path released_programs() { return build_folder() / "released"; }

inline std::string output_of(const Answer& answer) {
  if (answer.exit_code != 0)
    throw std::runtime_error("exit code " + std::to_string(answer.exit_code) + ":\n" + answer.output);
  return answer.output;
}

inline std::string hex_signature(std::string_view key, const std::string& body) {
  std::array<unsigned char, 32> digest{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(body.data()),
       body.size(), digest.data(), nullptr);
  std::ostringstream hex;
  for (const unsigned char byte : digest) hex << std::hex << std::setw(2) << std::setfill('0') << int{byte};
  return hex.str();
}

/// A line in the file of a released program's card provider.
struct CardRequest {
  std::string key;
  std::string action;
  std::string subject;  ///< The key of the saga, or the charge that is reversed.
  auto operator<=>(const CardRequest&) const = default;
};

inline std::set<CardRequest> card_requests(const std::filesystem::path& file) {
  std::set<CardRequest> requests;
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    CardRequest request;
    std::istringstream(line) >> request.key >> request.action >> request.subject;
    requests.insert(request);
  }
  return requests;
}

/// Reruns a case whose `Refund` has asked for the calls of another step, which no current program can repeat. Every
/// other step must be checked, and the same.
inline void expect_all_but_the_refund_to_be_the_same(const std::string& file, const std::vector<std::string>& names,
                                                     const std::string& program) {
  EXPECT_THAT(output_of(tool({"case", "show", file})), ::testing::HasSubstr("calls(Charge)"));
  std::vector<std::string> arguments{"case", "run", "--format=json", file};
  for (const auto& name : names) arguments.push_back("--participant=" + name + "=" + program);
  const auto answer = tool(arguments);
  std::vector<std::string> others;
  std::istringstream lines(answer.output);
  for (std::string line; std::getline(lines, line);)
    for (const auto& run : nlohmann::json::parse(line).value("run", nlohmann::json::array())) {
      const std::string verdict = run.at("verdict");
      if (verdict != "SAME") others.push_back(run.value("step", "") + " " + verdict);
    }
  EXPECT_THAT(others, ::testing::ElementsAre("Refund NOT_RECORDED")) << answer.output;
}

/// Servers with the data of one released format, and programs that run on them.
class ReleasedSystem : public ::testing::Test {
 protected:
  explicit ReleasedSystem(int format) : format_(format) {
    std::ofstream(folder() / "password") << password;
    load("postgres", "roles.sql");
  }

  void load_participant(const std::string& name) {
    sql("postgres", "CREATE DATABASE \"" + name + "\"");
    load(name, name + ".sql.gz");
  }

  void restore_participant(const std::string& name) {
    load_participant(name);
    // Makes the run independent of the date: retries are due, leases have expired, and no timeout races the steps.
    sql(name,
        "UPDATE quadrille.deadlines SET due_at = now() + interval '1 day';"
        "UPDATE quadrille.holds SET expires_at = now() + interval '1 day';"
        "UPDATE quadrille.idempotency_keys SET expires_at = now() + interval '1 day';"
        "UPDATE quadrille.leases SET expires_at = now();"
        "UPDATE quadrille.waiting SET due_at = now()");
  }

  void restore_jetstream() {
    const auto store = folder() / "nats";
    std::filesystem::create_directories(store / "jetstream");
    output_of(
        run({"tar", "--no-same-owner", "-xzf", released(format_, "jetstream.tar.gz"), "-C", store / "jetstream"}));
    // In format 1, three consumers have unacknowledged deliveries, which NATS repeats only after their stored time.
    // Lowering the top byte of that varint moves it to 1975, so the test also passes on a clock that is behind the
    // dump.
    output_of(
        run({"find", store, "-name", "o.dat", "-exec", "sed", "-i", R"(s/\(\xae\xb6\xeb\xb2\)\x0d/\1\x01/)", "{}", "+"},
            {{"LC_ALL", "C"}}));
    nats_ = std::make_unique<embedded::NatsServer>(embedded::NatsServer::Options{.folder = store});
  }

  std::string sql(const std::string& database, const std::string& statement) {
    return output_of(run({"psql", "-XAtq", "-d", owner_url(database), "-c", statement}, {{"LC_ALL", "C"}}));
  }

  std::string migrate(const std::string& name, std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {"migrate", "--database-url", owner_url(name), "--service-role", name,
                                         "--service-password-file", folder() / "password"});
    return output_of(tool(std::move(arguments)));
  }

  [[nodiscard]] std::map<std::string, std::string> settings_of(const std::string& name) const {
    return {{"QUADRILLE_NATS_URL", nats_url()}, {"QUADRILLE_DATABASE_URL", service_url(name)}};
  }

  void launch(std::vector<std::string> arguments, std::map<std::string, std::string> settings) {
    programs_.emplace_back(embedded::Command{
        .arguments = std::move(arguments), .environment = std::move(settings), .output = folder() / "log"});
  }

  /// Returns the program's HTTP address.
  std::string start(const std::string& name, std::vector<std::string> arguments) {
    const auto address = "127.0.0.1:" + std::to_string(embedded::free_port());
    arguments.insert(arguments.end(), {"--http", address});
    launch(std::move(arguments), settings_of(name));
    return "http://" + address;
  }

  /// Starts one program that holds all the participants. It writes its card requests to `folder() / "provider"`.
  void start_participants(const std::filesystem::path& program, const std::vector<std::string>& names,
                          const std::string& provider_variable) {
    start_with_settings(program, names, {{provider_variable, folder() / "provider"}});
  }
  void start_with_settings(const std::filesystem::path& program, const std::vector<std::string>& names,
                           std::map<std::string, std::string> settings, std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {program, "--stop-timeout", "2s"});
    for (const auto& name : names) {
      addresses_[name] = "127.0.0.1:" + std::to_string(embedded::free_port());
      arguments.push_back("--" + name + ".http=" + addresses_[name]);
    }
    settings.merge(settings_of("{participant}"));
    launch(arguments, settings);
    for (const auto& name : names) ASSERT_TRUE(becomes_ready("http://" + addresses_[name])) << name;
  }

  [[nodiscard]] httplib::Client client(const std::string& name) const {
    httplib::Client made("http://" + addresses_.at(name));
    made.set_read_timeout(60);
    return made;
  }

  [[nodiscard]] nlohmann::json get_json(const std::string& name, const std::string& path) const {
    const auto response = client(name).Get(path);
    if (!response || response->status != 200) throw std::runtime_error(name + " does not serve " + path);
    return nlohmann::json::parse(response->body);
  }

  /// Returns what a client learns about the saga of this aggregate.
  nlohmann::json result_of_saga(const std::string& name, const std::string& key) {
    auto saga = sql(name, "SELECT saga_id FROM quadrille.events WHERE key = '" + key + "' ORDER BY version LIMIT 1");
    saga.pop_back();
    return get_json(name, "/quadrille/sagas/" + saga + "?key=" + key);
  }

  [[nodiscard]] int send(const std::string& name, const std::string& path, const std::string& key,
                         const nlohmann::json& body) const {
    const auto response = client(name).Post(path, {{"Idempotency-Key", key}}, body.dump(), "application/json");
    return response ? response->status : 0;
  }

  [[nodiscard]] std::vector<std::string> payloads(const std::string& stream, const std::string& filter) const {
    std::vector<std::string> found;
    jetstream::read_stream({.url = nats_url(), .client_name = "tester"}, stream, filter,
                           [&](const auto& stored) { found.push_back(stored.message.payload); });
    return found;
  }

  std::string restore_and_start_tracker(std::vector<std::string> flags = {}) {
    sql("postgres", "CREATE DATABASE tracker OWNER tracker");
    sql("postgres", std::string("ALTER ROLE tracker PASSWORD '") + password + "'");
    load("tracker", "tracker.sql.gz");
    // The tracker would otherwise delete the finished sagas once the dump is old enough.
    flags.insert(flags.begin(), {binaries() / "quadrille-tracker", "--keep-finished", "438000h"});
    return start("tracker", std::move(flags));
  }

  static bool becomes_ready(const std::string& address) {
    return eventually([&] {
      const auto response = httplib::Client(address).Get("/ready");
      return response && response->status == 200;
    });
  }

  void operate(const std::string& name, std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), {"--participant", name, "--why", "it is cleared up", "--nats-url", nats_url()});
    output_of(tool(std::move(arguments)));
  }

  void create_the_stream_for_copies() const {
    const jetstream::ServerApi api({.url = nats_url(), .client_name = "tester"});
    EXPECT_THAT(api.answer({"$JS.API.STREAM.CREATE.BOOKS", {}, R"({"name": "BOOKS", "subjects": ["books.>"]})"}),
                ::testing::Not(::testing::HasSubstr("error")));
  }

  [[nodiscard]] std::multiset<std::string> aggregates_of_listed_calls() const {
    const auto listed = output_of(tool({"calls", "list", "--nats-url", nats_url(), "--format", "json"}));
    const std::regex aggregate(R"re("aggregate": *"([\w-]+)")re");
    return {std::sregex_token_iterator(listed.begin(), listed.end(), aggregate, 1), std::sregex_token_iterator()};
  }

  /// Waits until an event of the aggregate has this type and contains the text.
  bool records(const std::string& name, const std::string& key, const std::string& event,
               const std::string& text = "") {
    return eventually([&] {
      return !sql(name, "SELECT 1 FROM quadrille.events WHERE key = '" + key + "' AND type LIKE '%." + event +
                            "' AND position('" + text + "' IN payload) > 0")
                  .empty();
    });
  }

  /// `ignored_key` is that of a command outside of all sagas.
  void expect_saga_states(const std::string& tracker, const std::map<std::string, std::string>& ends,
                          const std::string& ignored_key = "") const {
    std::map<std::string, std::string> states;
    eventually([&] {
      const auto listed = tool({"saga", "list", "--tracker", tracker, "--format", "json"});
      if (listed.exit_code != 0) return false;
      const auto document = nlohmann::json::parse(listed.output);
      for (const auto& saga : document.at("sagas")) states[saga.at("key")] = saga.at("state");
      states.erase(ignored_key);
      return states == ends;
    });
    EXPECT_EQ(states, ends) << log();
  }

  /// Returns statements that list these columns of the framework's tables in a fixed order.
  static std::string select_rows(const std::map<std::string, std::string>& columns_by_table) {
    std::string rows;
    for (const auto& [table, columns] : columns_by_table)
      rows += "SELECT " + columns + " FROM quadrille." + table + " ORDER BY " + columns + ";";
    return rows;
  }

  [[nodiscard]] std::string service_url(const std::string& name) const {
    return postgres_->conninfo(name, name, password);
  }
  [[nodiscard]] std::string owner_url(const std::string& database) const { return postgres_->conninfo(database); }
  [[nodiscard]] int format() const { return format_; }
  [[nodiscard]] std::string nats_url() const { return nats_->url(); }
  [[nodiscard]] std::filesystem::path folder() const { return folder_.path(); }
  [[nodiscard]] std::string log() const { return content(folder() / "log"); }

 private:
  static constexpr const char* password = "compatibility";

  /// Skips the roles that exist already, and meta-commands that older psql versions lack.
  void load(const std::string& database, const std::string& dump) {
    output_of(
        run({"bash", "-o", "pipefail", "-c",
             R"(zcat -f "$0" | grep -avE '^((CREATE|ALTER) ROLE (postgres|quadrille_service)\b|\\(un)?restrict )' |
                      psql -Xq1 -v ON_ERROR_STOP=1 -d "$1" -f -)",
             released(format_, dump), owner_url(database)}));
  }

  const int format_;
  embedded::TemporaryFolder folder_;
  const std::shared_ptr<embedded::PostgresServer> postgres_ = support::lease_postgres();
  std::unique_ptr<embedded::NatsServer> nats_;
  std::vector<embedded::ChildProcess> programs_;
  std::map<std::string, std::string> addresses_;
};

}  // namespace quadrille
