#pragma once

#include "quadrille/participant.hpp"

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace patterns {

/// A random contract in the short form. Its saga `plan` runs a loop of tries within a loop of periods, and then waits
/// 1,000 seconds for a payment. Its saga `return` has another key, and its messages also name their plan.
struct RandomCourse {
  enum class Periods : std::uint8_t { bounded, perpetual, commanded };
  static constexpr int period_count = 3;

  explicit RandomCourse(std::uint32_t seed);

  int max_tries = 0;
  Periods periods = Periods::bounded;
  bool accepts_updates = false;  ///< the command Change renews the wait for the payment
  bool repeats_notices = false;  ///< the pivot names its own success in `continues`
  bool may_decline = false;
  bool has_ambiguous_key = false;
  std::string contract;
};

/// By plan: how many tries fail in each period.
using Misses = std::map<std::string, std::vector<int>>;

/// A participant of a RandomCourse, whose steps run under the rules as those of `steps::Name` do. A Notice whose
/// `text` is "declined" fails. The arguments outlive it.
[[nodiscard]] std::unique_ptr<quadrille::Participant> course_participant(
    const google::protobuf::ServiceDescriptor& service, google::protobuf::MessageFactory& factory,
    const Misses& misses);

}  // namespace patterns
