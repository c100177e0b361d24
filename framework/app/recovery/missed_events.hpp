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
///     shipping.missed-EVT-120               has read EVT up to sequence 120
///     payment.resent-payment-EVT-120-345    has published its context again from there to sequence 345
class MissedEvents {
 public:
  struct Request {
    std::string stream;
    std::uint64_t after = 0;
    auto operator<=>(const Request&) const = default;
  };
  /// Publishes the events of a request again. Returns the last sequence that this covers, or nothing if it has to be
  /// repeated after the stream's duplicate window.
  using Resend = std::function<std::optional<std::uint64_t>(const Request&)>;

  /// `published` and `consumed` are the participant's contexts. The arguments outlive this object.
  MissedEvents(std::string participant, std::set<std::string> published, std::vector<std::string> consumed,
               const jetstream::StreamAdmin& admin, const Topology& topology);

  /// Asks for the events. Returns the sequence up to which all publishers have answered, or else `request.after`.
  [[nodiscard]] std::uint64_t ask(const Request& request) const;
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
