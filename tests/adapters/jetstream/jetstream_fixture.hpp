#pragma once

#include "core/uuid.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>

namespace quadrille {

class JetStream : public ::testing::Test {
 protected:
  /// The limit for an answer that is sure to come.
  static std::chrono::milliseconds answer_limit() { return std::chrono::seconds(10) * embedded::slowness; }

  std::unique_ptr<Broker> connect(const std::string& url, std::chrono::milliseconds timeout = answer_limit(),
                                  std::chrono::milliseconds publish_timeout = answer_limit()) {
    return jetstream::connect({.url = url,
                               .client_name = "tester",
                               .connect_timeout = timeout,
                               .publish_timeout = publish_timeout,
                               .warn = [this](const std::string& text) {
                                 const std::scoped_lock lock(mutex_);
                                 warnings_ += text + "\n";
                               }});
  }
  std::string warnings() {
    const std::scoped_lock lock(mutex_);
    return warnings_;
  }
  static Topology topology() {
    Topology topology;
    ConsumerSpec consumer;
    consumer.name = "tester-order-1";
    consumer.filter = "evt.1.order.>";
    consumer.ack_wait = std::chrono::seconds(2);
    topology.consumers.push_back(consumer);
    return topology;
  }
  static Published publish(Broker& broker, const std::string& payload,
                           const std::string& subject = "evt.1.order.order.E") {
    const Message message{subject, {{"Nats-Msg-Id", new_uuid()}}, payload};
    return broker.publish(std::span(&message, 1)).front();
  }
  static std::string stop_text(const std::function<void()>& doing) {
    try {
      doing();
    } catch (const Error& error) {
      EXPECT_EQ(error.disposition(), Disposition::stop);
      return error.what();
    }
    return "nothing was wrong";
  }

  embedded::TemporaryFolder folder_;

 private:
  std::mutex mutex_;
  std::string warnings_;
};

}  // namespace quadrille
