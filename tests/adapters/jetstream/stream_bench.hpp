#pragma once

#include "adapters/failure.hpp"
#include "adapters/jetstream/jetstream_fixture.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

namespace quadrille::jetstream {

/// A server, and an operator who changes its streams behind the framework's back.
class StreamBench : public JetStream {
 protected:
  using Json = nlohmann::json;

  explicit StreamBench(const std::string& config = "") : server_({.folder = folder_.path(), .extra_config = config}) {}

  Json api(const std::string& subject, const Json& body = nullptr) {
    auto reply =
        Json::parse(broker_->ask("$JS.API." + subject, body.is_null() ? "" : body.dump(), 1, answer_limit()).at(0));
    EXPECT_FALSE(reply.contains("error")) << subject << ": " << reply;
    return reply;
  }
  /// Unless `config` says otherwise, the stream stores the subjects below its name.
  void create(const std::string& name, const Json& config = Json::object()) {
    Json all{{"name", name}, {"subjects", {name + ".>"}}};
    all.merge_patch(config);
    // A server refuses it while it removes the folder of a stream that has just been deleted.
    EXPECT_TRUE(eventually([&] {
      return Json::parse(broker_->ask("$JS.API.STREAM.CREATE." + name, all.dump(), 1, answer_limit()).at(0))
          .contains("config");
    })) << all;
  }
  void change(const std::string& stream, const Json& changes) {
    auto config = api("STREAM.INFO." + stream)["config"];
    config.update(changes);
    api("STREAM.UPDATE." + stream, config);
  }
  /// One message for each character.
  void store(const std::string& subject, const std::string& payloads) {
    for (const char payload : payloads) EXPECT_EQ(publish(*broker_, {payload}, subject), Published::stored);
  }
  /// The payloads of the next `count` messages of a Receiver or StreamFollower.
  template <class Source>
  static std::string next(Source& source, std::size_t count) {
    std::string all;
    EXPECT_TRUE(eventually([&] {
      for (const auto& one : source.receive(count - all.size(), std::chrono::milliseconds(50)))
        all += one.message.payload;
      return all.size() >= count;
    }));
    return all;
  }

  embedded::NatsServer server_;
  std::unique_ptr<Broker> broker_ = connect(server_.url());
  JetStreamSettings settings_{.url = server_.url(), .client_name = "tester"};
};

}  // namespace quadrille::jetstream
