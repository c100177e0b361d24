#pragma once

#include "local_servers/embedded/probe.hpp"

#include <nats/nats.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>

namespace quadrille {

/// Plays a service that does not use Quadrille, and the operator of its stream.
class Sensor {
 public:
  using Json = nlohmann::json;

  explicit Sensor(const std::string& url) {
    natsConnection* connection = nullptr;
    require(natsConnection_ConnectTo(&connection, url.c_str()));
    connection_.reset(connection);
  }

  void create_stream() {
    // A server refuses it while it removes the folder of a stream that has just been deleted.
    const Json config{{"name", "SENSOR"}, {"subjects", {"sensor.>"}}};
    await([&] { return api("STREAM.CREATE.SENSOR", config.dump()).contains("config"); });
    published_ = 0;
  }
  void delete_stream() { require_success("STREAM.DELETE.SENSOR"); }
  void purge_stream() { require_success("STREAM.PURGE.SENSOR"); }
  void delete_consumer() {
    const std::string name = api("CONSUMER.NAMES.SENSOR").at("consumers").at(0);
    require_success("CONSUMER.DELETE.SENSOR." + name);
  }

  /// Without an id, only its place in the stream identifies the message.
  void publish(const Json& reading, const std::string& id = "") {
    const auto body = reading.dump();
    natsMsg* raw = nullptr;
    require(natsMsg_Create(&raw, "sensor.reading", nullptr, body.data(), static_cast<int>(body.size())));
    const Owned message(raw, natsMsg_Destroy);
    if (!id.empty()) require(natsMsgHeader_Set(raw, "Nats-Msg-Id", id.c_str()));
    require(natsConnection_PublishMsg(connection_.get(), raw));
    ++published_;
  }
  void await_stored() {
    await([&] { return api("STREAM.INFO.SENSOR").at("state").at("last_seq") == published_; });
  }

 private:
  using Owned = std::unique_ptr<natsMsg, decltype(&natsMsg_Destroy)>;

  static void require(natsStatus status) {
    if (status != NATS_OK) throw std::runtime_error(natsStatus_GetText(status));
  }
  static void await(const auto& condition) {
    if (!embedded::await(condition, std::chrono::seconds(10))) throw std::runtime_error("NATS makes no progress");
  }
  Json api(const std::string& subject, const std::string& body = "") {
    natsMsg* raw = nullptr;
    require(natsConnection_RequestString(&raw, connection_.get(), ("$JS.API." + subject).c_str(), body.c_str(),
                                         std::int64_t{10'000} * embedded::slowness));
    const Owned reply(raw, natsMsg_Destroy);
    return Json::parse(std::string(natsMsg_GetData(raw), static_cast<std::size_t>(natsMsg_GetDataLength(raw))));
  }
  void require_success(const std::string& subject) {
    if (const auto reply = api(subject); reply.contains("error")) throw std::runtime_error(reply.dump());
  }

  std::unique_ptr<natsConnection, decltype(&natsConnection_Destroy)> connection_{nullptr, natsConnection_Destroy};
  int published_ = 0;
};

}  // namespace quadrille
