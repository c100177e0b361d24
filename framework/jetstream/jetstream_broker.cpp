#include "jetstream/jetstream_broker.hpp"

#include "jetstream/connection.hpp"
#include "jetstream/consumer_progress.hpp"
#include "jetstream/layout_watch.hpp"
#include "jetstream/publisher.hpp"
#include "jetstream/receiver.hpp"
#include "jetstream/request_reply.hpp"
#include "jetstream/topology.hpp"

#include <utility>

namespace quadrille::jetstream {
namespace {

class JetStreamBroker final : public Broker {
 public:
  explicit JetStreamBroker(const JetStreamSettings& settings)
      : warn_(settings.warn),
        relay_(settings, "relay", false),
        consume_(settings, "consume", true),
        publisher_(relay_, settings.publish_timeout, settings.duplicate),
        hurried_(consume_, settings.publish_timeout, settings.duplicate) {}

  void ensure(const Topology& topology) override {
    topology_ = topology;
    layout_watch_ = LayoutWatch(true);
    ensure_topology(consume_, topology_);
  }
  [[nodiscard]] Layout layout() override { return layout_or({}); }
  [[nodiscard]] Layout layout_or(const Layout& otherwise) override {
    return deployed_layout(consume_, topology_.stream, otherwise);
  }
  [[nodiscard]] std::string filter_of(const std::string& consumer) override {
    return deployed_filter(consume_, topology_.stream, consumer);
  }
  [[nodiscard]] bool layout_changed() override { return connected() && layout_watch_.differs(consume_, topology_); }
  [[nodiscard]] std::vector<Published> publish(std::span<const Message> messages) override {
    return messages.size() <= few ? hurried_.publish(messages) : publisher_.publish(messages);
  }
  [[nodiscard]] std::string why_not_stored(const std::string& id) override {
    const auto reason = hurried_.why_not_stored(id);
    return reason.empty() ? publisher_.why_not_stored(id) : reason;
  }
  [[nodiscard]] std::unique_ptr<Receiver> receiver() override {
    const auto restore = [this](const std::string& consumer) {
      if (restore_consumer(consume_, topology_, consumer))
        warn_("consumer " + consumer + " was deleted; recreating it at its original start position");
    };
    return std::make_unique<PullReceiver>(consume_, relay_, topology_.stream, topology_.layout, restore, warn_);
  }
  [[nodiscard]] std::unique_ptr<Receiver> external_receiver(ConsumerSpec consumer) override {
    return std::make_unique<PullReceiver>(consume_, relay_, ensure_external_consumer(consume_, consumer), Layout{},
                                          nullptr, warn_);
  }

  [[nodiscard]] std::unique_ptr<Serving> serve(const std::string& subject, const std::string& group,
                                               Answerer answer) override {
    return jetstream::serve(consume_, subject, group, std::move(answer));
  }
  [[nodiscard]] std::vector<std::string> ask(const std::string& subject, const std::string& question,
                                             std::size_t enough, std::chrono::milliseconds longest) override {
    return jetstream::ask(consume_, subject, question, enough, longest);
  }
  [[nodiscard]] std::vector<ConsumerProgress> progress(std::span<const std::string> consumers) override {
    // A tool has not called ensure(), and may not be allowed to look at the stream.
    const bool look = topology_.consumers.empty() && !consumers.empty() && layout_changed();
    return consumer_progress(consume_, topology_.stream, look ? layout() : topology_.layout, consumers);
  }
  [[nodiscard]] std::int64_t ack_window() const override { return topology_.ack_window; }
  [[nodiscard]] std::size_t max_message_bytes() const override {
    return static_cast<std::size_t>(natsConnection_GetMaxPayload(relay_.get()));
  }
  [[nodiscard]] bool connected() const override { return relay_.connected() && consume_.connected(); }
  [[nodiscard]] Connection& requests() { return consume_; }

 private:
  const std::function<void(const std::string&)> warn_;
  Topology topology_;
  LayoutWatch layout_watch_{false};
  Connection relay_;
  Connection consume_;
  Publisher publisher_;
  Publisher hurried_;
};

}  // namespace

std::unique_ptr<Broker> connect(const JetStreamSettings& settings) {
  return std::make_unique<JetStreamBroker>(settings);
}

Connection& connection_of(Broker& broker) { return dynamic_cast<JetStreamBroker&>(broker).requests(); }

}  // namespace quadrille::jetstream
