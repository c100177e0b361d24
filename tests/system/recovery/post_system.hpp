#pragma once

#include "core/envelope.hpp"
#include "jetstream/stream_follower.hpp"
#include "system/recovery/fixture.hpp"

namespace quadrille {

/// The participants of post_main.cpp on real servers.
class PostSystem : public RecoveryFixture {
 protected:
  static constexpr const char* post_contracts = "tests/system/recovery/post";

  void open_post(dev::System::Options options = {}) {
    const Environment front{{"POST_FOLDER", folder_.path()}};
    auto depot = front;
    depot["POST_DEPOT"] = "1";
    options.folder = folder_.path() / "system";
    options.services.push_back({"depot", binaries() / "post", depot});
    options.services.push_back({"front", binaries() / "post", front});
    system_ = std::make_unique<dev::System>(support::on_shared_server(std::move(options)));
  }
  void TearDown() override {
    if (HasFailure() && system_) std::cerr << embedded::tail(system_->log("depot"));
  }

  void fail(const std::string& step_and_order) { std::ofstream(folder_.path() / step_and_order) << "yes"; }
  void mend(const std::string& step_and_order) { std::filesystem::remove(folder_.path() / step_and_order); }
  int command(const std::string& step, const nlohmann::json& body) {
    httplib::Client client("http://" + system_->http("front"));
    client.set_read_timeout(100);
    const auto key = new_uuid();
    int status = 0;
    in_time([&] {
      const auto answer = client.Post("/" + step, {{"Idempotency-Key", key}}, body.dump(), "application/json");
      status = answer ? answer->status : 503;
      return status != 503;
    });
    return status;
  }
  bool has(const std::string& participant, const std::string& rows, int number = 1) {
    return in_time([&] { return count(rows, participant) == number; });
  }
  bool thanked(int number) { return has("depot", "events WHERE type = 'post.Thanked'", number); }
  std::string saga_of(const std::string& order) {
    return sql("SELECT saga_id FROM quadrille.events WHERE key = '" + order + "' AND version = 1", "front");
  }

  /// Removes all messages after both participants have confirmed them, as their expiry does.
  void empty_stream() {
    for (const auto* name : {"depot", "front"}) ASSERT_TRUE(has(name, "outbox", 0));
    const auto last = nats("STREAM.INFO.EVT")["state"]["last_seq"].dump();
    for (const auto* name : {"depot", "front"})
      ASSERT_TRUE(in_time([&] { return count("checkpoints WHERE consumed >= " + last, name) > 0; }));
    nats("STREAM.PURGE.EVT");
  }

  /// From now on, the participants read two streams, and `EVT` only copies them.
  void add_stream() {
    for (const auto* name : {"depot", "front"}) halt(name);
    output_of(0, {"deploy", post_contracts, "--nats-url", system_->nats().url(), "--streams", "2"});
    for (const auto* name : {"depot", "front"}) launch(name);
  }

  /// From now on, commands get contracts in which this text of one file is replaced.
  void edit_contracts(const std::string& text, const std::string& replacement,
                      const std::string& name = "front_events.proto") {
    contracts_ = folder_.path() / "contracts" / new_uuid() / "post";
    std::filesystem::create_directories(contracts_);
    std::filesystem::copy(root() / post_contracts, contracts_);
    const auto file = std::filesystem::path(contracts_) / name;
    auto source = content(file);
    std::ofstream(file) << source.replace(source.find(text), text.size(), replacement);
  }
  void declare_front_shared() { edit_contracts(R"(context: "front")", R"(context: "front", shared: true)"); }

  /// The arguments of a command that works on the whole deployment.
  std::vector<std::string> on_deployment(std::vector<std::string> command, const std::vector<std::string>& arguments) {
    command.insert(command.end(), {contracts_, "--nats-url", system_->nats_url("deployer"), "--database-url",
                                   system_->owner_url("front"), "--database-url", system_->owner_url("depot")});
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
  }
  static std::string output_of(int exit_code, std::vector<std::string> arguments) {
    const auto answer = tool(std::move(arguments));
    EXPECT_EQ(answer.exit_code, exit_code) << answer.output;
    return answer.output;
  }
  void copy_database(const std::string& from, const std::string& to) {
    connections_.clear();
    support::copy_database(*system_, from, to);
  }

  static void publish(Broker& broker, const Event& event) {
    const auto message = to_message(event);
    ASSERT_EQ(broker.publish(std::span(&message, 1)).at(0), Published::stored);
  }
  std::vector<Message> messages_in(const std::string& stream) {
    std::vector<Message> messages;
    jetstream::StreamFollower follower({.url = system_->nats_url("deployer")}, stream, ">");
    const std::size_t expected = nats("STREAM.INFO." + stream)["state"]["messages"];
    follower.start_at(1);
    EXPECT_TRUE(eventually([&] {
      for (auto& delivery : follower.receive(1'000, std::chrono::milliseconds(100)))
        messages.push_back(std::move(delivery.message));
      return messages.size() >= expected;
    }));
    return messages;
  }

 private:
  std::string contracts_ = post_contracts;
};

}  // namespace quadrille
