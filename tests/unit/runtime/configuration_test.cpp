#include "runtime/config/declared_setting.hpp"
#include "runtime/config/settings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <unistd.h>

namespace quadrille::runtime {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

/// The settings of a participant as its program reads them, with what it prints.
class Configured : public ::testing::Test {
 protected:
  struct Answer {
    ParsedSettings parsed;
    std::string printed;
    std::string complained;
  };

  ~Configured() override {
    for (const auto& [name, value] : environment_) ::unsetenv(name.c_str());
    std::filesystem::remove(file_);
  }
  void set(const std::string& name, const std::string& value) {
    environment_[name] = value;
    ::setenv(name.c_str(), value.c_str(), 1);
  }
  std::string file(const std::string& text) {
    std::ofstream(file_) << text;
    return file_.string();
  }
  static Answer read(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "payment");
    std::vector<char*> pointers;
    for (auto& argument : arguments) pointers.push_back(argument.data());
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    auto parsed = parse_settings(static_cast<int>(pointers.size()), pointers.data(), "payment");
    auto printed = ::testing::internal::GetCapturedStdout();
    return {std::move(parsed), std::move(printed), ::testing::internal::GetCapturedStderr()};
  }

  std::map<std::string, std::string> environment_;
  const std::filesystem::path file_ =
      std::filesystem::temp_directory_path() / ("configuration-" + std::to_string(::getpid()) + ".toml");
};

TEST_F(Configured, PrintsWhereEachValueComesFromAndNoSecrets) {
  set("QUADRILLE_DATABASE_URL", "postgresql://shop:s3cret@db/payment");
  set("QUADRILLE_BATCH", "9");
  set("QUADRILLE_NATS_ULR", "nats://typo");
  const auto path = file(
      "batch = 7\nmax-attempts = 3\nrelay = \"log-tailing\"\nnats-url = \"nats://u:s3cret@n:1\"\n"
      "timeout = [\"A=3s\", \"B=1m\"]\n");
  const auto answer = read({"--config", path, "--max-attempts", "5", "--log-level", "debug", "--print-config"});
  EXPECT_EQ(answer.parsed.exit_code, 0);
  EXPECT_THAT(answer.printed, Not(HasSubstr("s3cret")));
  EXPECT_THAT(answer.printed, ContainsRegex("\nnats-url = \"nats://u:\\*\\*\\*@n:1\" +# file " + path + ":4\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\ndatabase-url = .* +# environment QUADRILLE_DATABASE_URL\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\nbatch = \"9\" +# environment QUADRILLE_BATCH, instead of the file\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\nmax-attempts = \"5\" +# flag, instead of the file\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\nlog-level = \"debug\" +# flag\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\ntimeout = \\[\"A=3s\", \"B=1m\"\\] +# file"));
  EXPECT_THAT(answer.printed, ContainsRegex("\n# lease-time = \"5s\" +# default\n"));
  EXPECT_THAT(answer.printed, ContainsRegex("\n# tls-ca = \"\" +# not set\n"));
  EXPECT_THAT(answer.printed, HasSubstr("# QUADRILLE_NATS_ULR is in the environment, and no setting reads it\n"));
  const auto& settings = answer.parsed.settings;
  EXPECT_EQ(settings.batch, 9U);
  EXPECT_EQ(settings.max_attempts, 5U);
  EXPECT_EQ(settings.relay, RelayKind::log_tailing);
  EXPECT_EQ(settings.timeouts.size(), 2U);
}

TEST_F(Configured, CanBeReadAgainFromWhatItPrinted) {
  const auto first =
      read({"--database-url", "host=db dbname=payment", "--batch", "4", "--first-retry", "1500ms", "--print-config"});
  const auto again = read({"--config", file(first.printed)});
  EXPECT_EQ(again.parsed.exit_code, std::nullopt) << again.complained;
  EXPECT_EQ(again.parsed.settings.database_url, "host=db dbname=payment");
  EXPECT_EQ(again.parsed.settings.batch, 4U);
  EXPECT_EQ(again.parsed.settings.first_retry, std::chrono::milliseconds(1500));
}

TEST_F(Configured, IsPrintedAlsoWhereSomethingIsMissing) {
  const auto answer = read({"--print-config"});
  EXPECT_EQ(answer.parsed.exit_code, 2);
  EXPECT_THAT(answer.printed, HasSubstr("# database-url = \"\""));
  EXPECT_THAT(answer.complained, AllOf(HasSubstr("--database-url"), HasSubstr("QUADRILLE_DATABASE_URL")));
}

TEST_F(Configured, ComplainsWithSettingValueOriginAndWhatIsWanted) {
  set("QUADRILLE_DATABASE_URL", "host=db");
  const auto flag = read({"--lease-time", "5"});
  EXPECT_EQ(flag.parsed.exit_code, 2);
  EXPECT_THAT(flag.complained, AllOf(HasSubstr("--lease-time: '5' is not a time such as 500ms"),
                                     HasSubstr("It comes from: flag\n"), HasSubstr("--print-config shows")));
  const auto in_file = read({"--config", file("relay = \"pigeon\"\n")});
  EXPECT_EQ(in_file.parsed.exit_code, 2);
  EXPECT_THAT(in_file.complained, AllOf(HasSubstr("--relay: pigeon not in {log-tailing,polling}"),
                                        HasSubstr("It comes from: file " + file_.string())));
  const auto unknown = read({"--config", file("bacth = 4\n")});
  EXPECT_EQ(unknown.parsed.exit_code, 2);
  EXPECT_THAT(unknown.complained, HasSubstr("there is no setting 'bacth'"));
  const auto alone = read({"--nats-nkey", "UABC"});
  EXPECT_EQ(alone.parsed.exit_code, 2);
  EXPECT_THAT(alone.complained, HasSubstr("--nats-nkey requires --nats-nkey-seed (or QUADRILLE_NATS_NKEY_SEED"));
  set("QUADRILLE_BATCH", "0");
  const auto variable = read({});
  EXPECT_EQ(variable.parsed.exit_code, 2);
  EXPECT_THAT(variable.complained, AllOf(HasSubstr("--batch: Value 0 not in range"),
                                         HasSubstr("It comes from: environment QUADRILLE_BATCH")));
}

/// One value a line.
std::string members_of(const Settings& of) {
    std::ostringstream text;
    const auto add = [&](const auto&... values) { ((text << values << "\n"), ...); };
    add(of.nats_url, of.replicas, of.nats_credentials, of.nats_nkey, of.nats_nkey_seed, of.tls_ca, of.tls_certificate,
        of.tls_key, of.nats_user, of.nats_password_file, of.nats_domain, of.nats_inbox_prefix, of.database_url,
        of.database_pooling == Pooling::transaction, of.database_connections, of.relay == RelayKind::log_tailing,
        of.http, of.http_rate, of.http_caller, of.metrics_listen, of.instance, of.otlp_endpoint, of.otlp_headers_file,
        of.step_record_retention.count(), static_cast<int>(of.log_level), static_cast<int>(of.log_format),
        of.start_timeout.count(), of.stop_delay.count(), of.stop_timeout.count(), of.lease_time.count(), of.batch,
        of.max_attempts, of.max_hops, of.first_retry.count(), of.http_dev_caller);
    for (const auto& [step, after] : of.timeouts) add(step, after.count());
    for (const auto& [step, limit] : of.step_limits)
      add(step, limit.concurrency, limit.rate, limit.total_rate, limit.timeout.count());
    return text.str();
}

TEST_F(Configured, TakesEachSettingFromItsFlagItsVariableOrTheFile) {
  using namespace std::chrono_literals;
  // Any file that exists will do, and each setting spells its path in another way.
  const auto path = [&](std::size_t slashes) { return std::string(slashes, '/') + file_.string(); };
  const Settings expected{
      "nats://n:1", 5, path(1), "UABC", path(2), path(3), path(4), path(5), "ada", path(6), "hub", "own.replies",
      "host=db", Pooling::transaction, 4, RelayKind::log_tailing, "a:1", 1'000'000, "X-User", "b:2", "one", "http://c:3",
      path(7), 0ms, telemetry::Level::warn, telemetry::Format::json, 1s, 2s, 3min, 4h, 10'000, 1, 8, 5ms,
      {{"A", 3s}, {"B", 1min}},
      {{"*", {.concurrency = 1}}, {"A", {2048, 0.5, 24h, 50}}, {"B", {.rate = 2, .total_rate = 0.25}}},
      "bob"};
  const std::map<std::string, std::string> given{
      {"nats-url", "nats://n:1"}, {"replicas", "5"}, {"nats-credentials", path(1)}, {"nats-nkey", "UABC"},
      {"nats-nkey-seed", path(2)}, {"tls-ca", path(3)}, {"tls-certificate", path(4)}, {"tls-key", path(5)},
      {"nats-user", "ada"}, {"nats-password-file", path(6)}, {"nats-domain", "hub"}, {"nats-inbox-prefix", "own.replies"},
      {"database-url", "host=db"}, {"database-pooling", "transaction"}, {"database-connections", "4"},
      {"relay", "log-tailing"}, {"http", "a:1"}, {"http-rate", "1000000"}, {"http-caller", "X-User"},
      {"http-dev-caller", "bob"}, {"metrics-listen", "b:2"}, {"instance", "one"}, {"otlp-endpoint", "http://c:3"}, {"otlp-headers-file", path(7)},
      {"step-records", "off"}, {"log-level", "warn"}, {"log-format", "json"}, {"start-timeout", "1s"},
      {"stop-delay", "2s"}, {"stop-timeout", "3m"}, {"lease-time", "4h"}, {"batch", "10000"}, {"max-attempts", "1"},
      {"max-hops", "8"}, {"first-retry", "5ms"}, {"timeout", "A=3s,B=1m"},
      {"step-limit", "*.concurrency=1,A.concurrency=2048,A.rate=30/m,A.timeout=24h,A.total-rate=50/s,B.rate=120/min,"
                     "B.total-rate=900/h"}};
  std::vector<std::string> flags;
  std::string lines;
  for (const auto& [name, value] : given) {
    flags.insert(flags.end(), {"--" + name, value});
    lines.append(name).append(" = ").append(value).append("\n");
  }
  const auto expect_all = [&](const Answer& answer) {
    EXPECT_EQ(answer.complained, "");
    EXPECT_EQ(members_of(answer.parsed.settings), members_of(expected));
  };
  const auto from_file = read({"--config", file(lines)});
  expect_all(from_file);
  expect_all(read(flags));
  EXPECT_EQ(printable(expected),
            "nats-url=nats://n:1 nats-domain=hub replicas=5 database-url=host=db instance=one relay=log-tailing http=a:1");
  EXPECT_EQ(printable({}), "nats-url=nats://127.0.0.1:4222 database-url= instance=");

  // The file is followed, because a password in it may be rotated.
  const auto& followed = from_file.parsed.settings;
  EXPECT_EQ(followed.current_nats_url() + " " + followed.current_database_url(), "nats://n:1 host=db");
  for (const auto& [name, value] : given) set(variable_of_setting(name), value + "\r\n");
  const auto from_variables = read({"--config", file("nats-url = other\n")});
  expect_all(from_variables);
  EXPECT_FALSE(from_variables.parsed.settings.current_nats_url);
  EXPECT_THAT(read({"--config", file("batch = 1\n"), "--batch", "2", "--max-hops", "9", "--print-config"}).printed,
              AllOf(ContainsRegex("\nbatch = \"2\" +# flag, instead of the environment and the file\n"),
                    ContainsRegex("\nmax-hops = \"9\" +# flag, instead of the environment\n")));
}

TEST_F(Configured, TakesTheValuesAtTheEndsOfEachRangeAndNoOthers) {
  using Values = std::vector<std::string>;
  for (const auto& [name, good, bad] : std::vector<std::tuple<std::string, Values, Values>>{
           {"replicas", {"1"}, {"0", "6"}},
           {"database-connections", {"1000"}, {"3", "1001"}},
           {"http-rate", {"0"}, {"1000001"}},
           {"batch", {"1"}, {"10001"}},
           {"max-attempts", {"1000000"}, {"0", "1000001"}},
           {"max-hops", {"1000000"}, {"7", "1000001"}},
           {"step-records", {"1h"}, {"on"}},
           {"stop-delay", {"0"}, {"1"}},
           {"timeout", {}, {"A", "A=3"}},
           {"nats-domain", {""}, {"a.b", "a b", "*"}},
           {"nats-inbox-prefix", {"", "events"}, {"evt.a", "quadrille", "$JS", "a.", "a.>"}},
           {"step-limit", {"A.rate=1000000/s"}, {"A.rate=1000001/s", "A.rate=5", "A.concurrency=0", "A.concurrency=2049",
                                                 "A.timeout=25h", "A.speed=1s", "*.rate=1/s", ".rate=1/s", "A=1.5"}},
           {"tls-key", {}, {file("")}},
           {"tls-certificate", {}, {file("")}},
           {"tls-ca", {}, {"missing"}},
           {"otlp-headers-file", {}, {"missing"}}})
    for (const auto* values : {&good, &bad})
      for (const auto& value : *values)
        EXPECT_EQ(read({"--database-url", "host=db", "--" + name, value}).parsed.exit_code,
                  values == &good ? std::nullopt : std::optional(2))
            << name << " " << value;
  EXPECT_EQ(read({"--database-url", ""}).parsed.exit_code, 2);
}

TEST_F(Configured, SaysItsVersionAndWhatItIsBuiltWith) {
  const auto answer = read({"--version"});
  EXPECT_EQ(answer.parsed.exit_code, 0);
  EXPECT_THAT(answer.printed,
              ContainsRegex("^payment [0-9]+\\.[0-9]+\\.[0-9]+ \\(commit ([0-9a-f]+|unknown)\\)\nbuilt with .*protobuf "
                            "[0-9.]+, nats.c [0-9.]+, libpqxx [0-9.]+"));
}

}  // namespace
}  // namespace quadrille::runtime
