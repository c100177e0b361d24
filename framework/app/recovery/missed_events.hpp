#pragma once

#include "app/recovery/checkpoints.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace quadrille::recovery {

/// Events that have left a stream before a subscriber has read them, as after a week of downtime. The subscriber asks
/// for them in the contract registry, and each publisher publishes its own again and answers there. Both are keys
/// without values, below the name of their participant:
///
///     shipping.missed-EVT-120-345           lacks the messages of EVT after sequence 120, up to 345
///     payment.resent-payment-EVT-120-345    has published those of its context again
class MissedEvents {
 public:
  struct Request {
    std::string stream;
    std::uint64_t after = 0;
    std::uint64_t until = 0;
    auto operator<=>(const Request&) const = default;
  };
  /// Publishes the events of a request again. False if that has to be repeated after the stream's duplicate window.
  using Resend = std::function<bool(const Request&)>;

  /// `published` and `consumed` are the participant's contexts. The arguments outlive this object.
  MissedEvents(std::string participant, std::set<std::string> published, std::vector<std::string> consumed,
               const jetstream::StreamAdmin& admin, const Topology& topology);

  /// Asks for the events. True once all publishers have answered.
  [[nodiscard]] bool ask(const Request& request) const;
  /// Answers the requests of other participants.
  void serve(const Resend& resend);

 private:
  /// The keys of all participants, without their names.
  [[nodiscard]] std::set<std::string> keys() const;
  void write(const std::string& key) const;

  const std::string participant_;
  const std::set<std::string> published_;
  const std::vector<std::string> consumed_;
  const jetstream::StreamAdmin& admin_;
  const Topology& topology_;
  std::map<Request, std::chrono::steady_clock::time_point> next_tries_;
};

}  // namespace quadrille::recovery
