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
        publisher_(relay_, sequences_, settings.publish_timeout, settings.duplicate),
        hurried_(consume_, sequences_, settings.publish_timeout, settings.duplicate) {}

  void ensure(const Topology& wanted) override {
    auto completed = std::make_shared<Topology>(wanted);
    layout_watch_ = LayoutWatch(true);
    ensure_topology(consume_, *completed);
    const std::scoped_lock lock(mutex_);
    current_ = std::move(completed);
  }
  [[nodiscard]] Layout layout() override { return layout_or({}); }
  [[nodiscard]] Layout layout_or(const Layout& otherwise) override {
    return deployed_layout(consume_, topology()->stream, otherwise);
  }
  [[nodiscard]] std::string filter_of(const std::string& consumer) override {
    return deployed_filter(consume_, topology()->stream, consumer);
  }
  [[nodiscard]] bool layout_changed() override { return connected() && layout_watch_.differs(consume_, *topology()); }
  [[nodiscard]] SequenceWatch& sequences() { return sequences_; }
  [[nodiscard]] std::vector<Published> publish(std::span<const Message> messages) override {
    return messages.size() <= few ? hurried_.publish(messages) : publisher_.publish(messages);
  }
  [[nodiscard]] std::string why_not_stored(const std::string& id) override {
    const auto reason = hurried_.why_not_stored(id);
    return reason.empty() ? publisher_.why_not_stored(id) : reason;
  }
  [[nodiscard]] std::unique_ptr<Receiver> receiver() override {
    const auto restore = [this](const std::string& consumer) {
      if (restore_consumer(consume_, *topology(), consumer))
        warn_("consumer " + consumer + " was deleted; recreating it at its original start position");
    };
    return std::make_unique<PullReceiver>(consume_, relay_, topology()->stream,
                                          [this] { return topology()->layout; }, restore, warn_);
  }
  [[nodiscard]] std::unique_ptr<Receiver> external_receiver(ConsumerSpec consumer) override {
    const auto stream = ensure_external_consumer(consume_, consumer);
    auto receiver = std::make_unique<PullReceiver>(consume_, relay_, stream, [] { return Layout{}; }, nullptr, warn_);
    const std::scoped_lock lock(mutex_);
    external_streams_[consumer.name] = stream;
    return receiver;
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
    const bool look = topology()->consumers.empty() && !consumers.empty() && layout_changed();
    const auto current = look ? layout() : topology()->layout;
    return consumer_progress(consume_, consumers, [&](const std::string& name) { return stream_of(name, current); });
  }
  [[nodiscard]] std::uint64_t last_sequence(const std::string& consumer) override {
    return last_sequence_of(consume_, stream_of(consumer, topology()->layout));
  }
  [[nodiscard]] std::size_t max_message_bytes() const override {
    return static_cast<std::size_t>(natsConnection_GetMaxPayload(relay_.get()));
  }
  [[nodiscard]] bool connected() const override { return relay_.connected() && consume_.connected(); }
  [[nodiscard]] Connection& requests() { return consume_; }

 private:
  /// ensure() may replace it while other threads receive.
  [[nodiscard]] std::shared_ptr<const Topology> topology() const {
    const std::scoped_lock lock(mutex_);
    return current_;
  }

  [[nodiscard]] std::string stream_of(const std::string& consumer, const Layout& current) const {
    const std::scoped_lock lock(mutex_);
    const auto external = external_streams_.find(consumer);
    return external != external_streams_.end() ? external->second : current.stream_of_consumer(consumer, current_->stream);
  }

  const std::function<void(const std::string&)> warn_;
  mutable std::mutex mutex_;
  std::shared_ptr<const Topology> current_ = std::make_shared<Topology>();
  std::map<std::string, std::string> external_streams_;  ///< by consumer
  LayoutWatch layout_watch_{false};
  SequenceWatch sequences_;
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

SequenceWatch& sequence_watch_of(Broker& broker) { return dynamic_cast<JetStreamBroker&>(broker).sequences(); }

}  // namespace quadrille::jetstream
