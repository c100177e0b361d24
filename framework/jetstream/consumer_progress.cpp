#include "jetstream/consumer_progress.hpp"

#include "jetstream/consumer_begin.hpp"
#include "jetstream/inquiry.hpp"
#include "quadrille/error.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>

namespace quadrille::jetstream {
namespace {

constexpr std::chrono::seconds inquiry_patience{3};

std::uint64_t sequence(const nlohmann::json& info, const char* place) {
  return info.value(nlohmann::json::json_pointer(std::string("/") + place + "/stream_seq"), std::uint64_t{0});
}

}  // namespace

ConsumerProgress progress_in(const nlohmann::json& info) {
  return {.name = info.value("name", ""),
          .pending = info.value("num_pending", std::uint64_t{0}),
          .unacknowledged = info.value("num_ack_pending", std::uint64_t{0}),
          .redelivered = info.value("num_redelivered", std::uint64_t{0}),
          .delivered = sequence(info, "delivered"),
          .ack_floor = sequence(info, "ack_floor"),
          .since = where_it_began(info)};
}

std::uint64_t last_sequence_of(Connection& connection, const std::string& stream) {
  const auto info =
      nlohmann::json::parse(connection.request("$JS.API.STREAM.INFO." + stream, "", inquiry_patience), nullptr, false);
  if (!info.is_object() || !info.contains("state"))
    throw Error(Disposition::retry, "NATS does not report the state of stream " + stream);
  return info["state"].value("last_seq", std::uint64_t{0});
}

std::vector<ConsumerProgress> consumer_progress(Connection& connection, std::span<const std::string> consumers, const std::function<std::string(const std::string&)>& stream_of) {
  Inquiry inquiry(connection, inquiry_patience);
  for (const auto& name : consumers)
    inquiry.send({"$JS.API.CONSUMER.INFO." + stream_of(name) + "." + name, {}, ""});
  std::vector<ConsumerProgress> all;
  for (std::size_t answers = 0; answers < consumers.size(); ++answers) {
    const auto answer = inquiry.next();
    if (!answer) break;
    const auto info = nlohmann::json::parse(answer->payload, nullptr, false);
    if (!info.is_object() || !info.contains("config")) continue;  // it is not there, or not for long
    all.push_back(progress_in(info));
  }
  return all;
}

}  // namespace quadrille::jetstream
