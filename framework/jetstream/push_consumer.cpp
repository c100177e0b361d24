#include "jetstream/push_consumer.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string_view>
#include <utility>

namespace quadrille::jetstream {
namespace {

std::string push_consumer_request(const std::string& stream, const std::string& filter, std::uint64_t first_sequence,
                                  const std::string& inbox) {
  const nlohmann::json config{{"deliver_subject", inbox},
                              {"filter_subject", filter},
                              {"deliver_policy", "by_start_sequence"},
                              {"opt_start_seq", first_sequence},
                              {"ack_policy", "none"},
                              {"max_deliver", 1},
                              {"flow_control", true},
                              {"idle_heartbeat", std::chrono::nanoseconds(PushConsumer::heartbeat).count()},
                              {"mem_storage", true},
                              {"num_replicas", 1}};
  return nlohmann::json{{"stream_name", stream}, {"config", config}}.dump();
}

std::string_view control_header(natsMsg* message, const char* name) {
  const char* value = nullptr;
  return natsMsgHeader_Get(message, name, &value) == NATS_OK && value != nullptr ? value : "";
}

}  // namespace

PushConsumer::PushConsumer(const Connection& connection, const std::string& stream, const std::string& filter,
                           std::uint64_t first_sequence)
    : connection_(connection), generation_(connection.generation()), mailbox_(connection) {
  const auto answer = nlohmann::json::parse(
      connection.request("$JS.API.CONSUMER.CREATE." + stream,
                         push_consumer_request(stream, filter, first_sequence, mailbox_.address()),
                         std::chrono::seconds(5)),
      nullptr, false);
  if (answer.contains("error"))
    throw Error(Disposition::retry, "stream " + stream + ": " + answer["error"].value("description", "unknown error"));
  if (answer.contains("name")) name_ = answer.value("name", "");
  heard_at_ = std::chrono::steady_clock::now();
}

std::optional<PushConsumer::Received> PushConsumer::next(std::chrono::milliseconds longest) {
  if (broken()) return std::nullopt;
  auto message = mailbox_.next(std::max(longest, std::chrono::milliseconds(1)));
  if (!message) {
    silence_ = std::chrono::steady_clock::now() - heard_at_;
    broken_ = natsConnection_IsClosed(connection_.get());
    return std::nullopt;
  }
  heard_at_ = std::chrono::steady_clock::now();
  silence_ = {};
  const char* reply = natsMsg_GetReply(message.get());
  auto place = parse_ack_subject(reply == nullptr ? "" : reply);
  if (!place) {
    handle_control(message.get());
    return std::nullopt;
  }
  broken_ = place->consumer_sequence != ++delivered_;
  if (broken()) return std::nullopt;
  return Received{std::move(message), std::move(*place)};
}

/// A flow control request has a reply subject. A heartbeat repeats that subject while the server waits for the answer,
/// and names the last message that was sent.
void PushConsumer::handle_control(natsMsg* message) {
  const auto last_sent = control_header(message, "Nats-Last-Consumer");
  broken_ =
      control_header(message, "Status") != "100" || (!last_sent.empty() && last_sent != std::to_string(delivered_));
  const char* reply = natsMsg_GetReply(message);
  const std::string answer_to(reply != nullptr ? reply : control_header(message, "Nats-Consumer-Stalled"));
  has_been_idle_ = has_been_idle_ || (!broken_ && answer_to.empty());
  if (!broken_ && answer_to.starts_with("$JS.FC."))
    static_cast<void>(natsConnection_Publish(connection_.get(), answer_to.c_str(), nullptr, 0));
}

}  // namespace quadrille::jetstream
