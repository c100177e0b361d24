#include "system/recovery/fixture.hpp"

#include <csignal>

namespace quadrille {
namespace {

/// NATS with the limits and permissions of ordinary hosting.
class HostedNats : public RecoveryFixture {
 protected:
  void prepare_account(const std::string& limits, const std::string& permissions = "", const std::string& more = "") {
    prepare_with({.nats_config = "accounts { team { jetstream { " + limits + " }, users: [{user: team, password: pw" +
                                 permissions + "}] } }\nno_auth_user: team\n" + more});
  }
  std::string run(int exit_code, std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--nats-url", system_->nats_url("deployer")});
    const auto answer = tool(arguments);
    EXPECT_EQ(answer.exit_code, exit_code) << answer.output;
    return answer.output;
  }
  /// Returns once the command has printed `phase`.
  std::unique_ptr<embedded::ChildProcess> raise_streams_until(const std::string& phase) {
    const auto log = folder_.path() / "deploy.log";
    auto command = std::make_unique<embedded::ChildProcess>(
        embedded::Command{.arguments = {binaries() / "quadrille", "deploy", root() / contracts, "--streams=2",
                                        "--nats-url", system_->nats().url()},
                          .output = log});
    EXPECT_TRUE(eventually([&] { return content(log).find(phase) != std::string::npos; }));
    return command;
  }
  /// The command is left stopped, so that it neither reaps nor replaces the worker.
  static void kill_worker_of(embedded::ChildProcess& command) {
    ::kill(command.pid(), SIGSTOP);
    const auto pid = std::to_string(command.pid());
    if (pid_t worker = 0; std::ifstream("/proc/" + pid + "/task/" + pid + "/children") >> worker)
      ::kill(worker, SIGKILL);
  }
  void expect_refused(const std::string& option, const std::string& cause) {
    const auto state = [this] {
      return nlohmann::json::array(
          {nats("STREAM.INFO.EVT")["config"], nats("STREAM.NAMES"), nats("CONSUMER.NAMES.EVT")});
    };
    const auto before = state();
    EXPECT_THAT(run(2, {"deploy", contracts, option}),
                ::testing::AllOf(HasSubstr(cause), ::testing::Not(HasSubstr("pausing"))));
    EXPECT_EQ(state(), before);
  }
};

TEST_F(HostedNats, StreamsConsumersAndRequestsFitTheLimits) {
  prepare_account("max_file: 100M, max_bytes_required: true, disk_max_stream_bytes: 30M, max_ack_pending: 200", "",
                  "jetstream { store_dir: \"" + (folder_.path() / "store").string() +
                      "\", limits { duplicate_window: 90s, max_request_batch: 3 } }");
  run(0, {"deploy", contracts});
  auto config = nats("STREAM.INFO.EVT")["config"];
  EXPECT_EQ(config["max_bytes"], 30'000'000);
  EXPECT_EQ(config["duplicate_window"], 90'000'000'000);
  EXPECT_EQ(config["discard"], "new");
  ASSERT_FALSE(nats("STREAM.CREATE.OTHER", {{"name", "OTHER"}, {"max_bytes", 30'000'000}}).contains("error"));
  run(0, {"deploy", contracts, "--streams=2"});
  launch();
  sell(5);
  expect_each_charged_once();
  EXPECT_THAT(tool({"check", contracts, "--server", system_->nats().url()}).output,
              ::testing::Not(HasSubstr("QDR193")));
}

TEST_F(HostedNats, RepartitioningAboveALimitChangesNothing) {
  prepare_account("max_streams: 3");
  run(0, {"deploy", contracts});
  expect_refused("--streams=2", "would have 4 streams");
  const int per_partition = nats("CONSUMER.NAMES.EVT")["total"].get<int>() / 16;
  auto config = nats("STREAM.INFO.EVT")["config"];
  config["max_consumers"] = 20 * per_partition;
  nats("STREAM.DELETE.EVT");
  ASSERT_TRUE(in_time([&] { return nats("STREAM.CREATE.EVT", config).contains("config"); }));
  run(0, {"deploy", contracts});
  expect_refused("--partitions=21", "but NATS allows");
  expect_refused("--partitions=20", "more consumers and accepts");  // none would be left for readers
}

TEST_F(HostedNats, RepartitioningChecksItsOwnPermissions) {
  prepare_account("", R"(, permissions: { publish: { deny: "$JS.API.CONSUMER.DURABLE.CREATE.EVT_1.*" } })");
  run(0, {"deploy", contracts});
  expect_refused("--streams=2", "may not send requests to $JS.API.CONSUMER.DURABLE.CREATE.EVT_1");
}

TEST_F(HostedNats, RepartitioningChecksThePermissionsOfParticipants) {
  dev::System::Options options{.nats_config =
                                   tool({"export", contracts, "--format=nats-permissions", "--partitions=20"}).output};
  for (const auto* user : {"deployer", "desk", "till"}) options.nats_passwords[user] = "secret";
  for (const std::string user : {"DEPLOYER", "OPERATOR", "TRACKER", "DESK", "TILL"})
    options.nats_environment[user + "_PASSWORD"] = "secret";
  prepare_with(options);
  run(0, {"deploy", contracts});
  launch();
  sell(1);
  expect_each_charged_once();
  expect_refused("--partitions=21", "may not publish to $JS.API.CONSUMER.INFO.EVT.");
  EXPECT_THAT(run(0, {"deploy", contracts, "--partitions=20"}), ::testing::Not(HasSubstr("pausing")));
  EXPECT_TRUE(in_time([&] { return metric("lanes_held") == 20; }));
}

TEST_F(HostedNats, KilledRepartitioningResumesPublishing) {
  prepare_with({});
  run(0, {"deploy", contracts});
  raise_streams_until("pausing")->kill();
  launch();
  sell(2);
  expect_each_charged_once();
}

TEST_F(HostedNats, RepartitioningReplacesItsKilledWorker) {
  prepare_with({});
  run(0, {"deploy", contracts});
  const auto command = raise_streams_until("changing to");
  kill_worker_of(*command);
  ::kill(command->pid(), SIGCONT);
  EXPECT_EQ(command->wait(std::chrono::seconds(120)), 0);
  launch();
  sell(2);
  expect_each_charged_once();
}

TEST_F(HostedNats, RepartitioningDoesNotPauseForABacklog) {
  prepare_with({});
  run(0, {"deploy", contracts});
  launch("desk");
  sell(1);
  const auto command = raise_streams_until("catch up");
  std::this_thread::sleep_for(std::chrono::seconds(2));
  kill_worker_of(*command);
  command->kill();
  ASSERT_EQ(nats("STREAM.INFO.EVT")["config"]["subjects"][0], "evt.>");
  sell(1);
  launch("till");
  expect_each_charged_once();
}

TEST_F(HostedNats, StatusNamesAFullStream) {
  prepare_with({});
  run(0, {"deploy", contracts});
  edit_stream({{"max_bytes", 10'000}});
  ASSERT_THAT(jetstream::ServerApi({.url = system_->nats().url()}).answer({"evt.0.other", {}, std::string(9'500, 'x')}),
              HasSubstr("seq"));
  EXPECT_THAT(run(1, {"status"}), HasSubstr("stream EVT is full"));
}

TEST_F(HostedNats, StatusNamesAFullDiskIfJetStreamIsOff) {
  const embedded::NatsServer server({.folder = folder_.path(), .extra_config = "jetstream: disabled"});
  const auto status = tool({"status", "--nats-url", server.url()});
  EXPECT_EQ(status.exit_code, 1);
  EXPECT_THAT(status.output, HasSubstr("disk is full"));
}

}  // namespace
}  // namespace quadrille
