#pragma once

#include "postgres/pool.hpp"
#include "tracker/verdict/standing.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quadrille::tracker {

/// An error without what differs from saga to saga: a word with four digits or more, or a number below zero, is taken
/// for an id or an amount and becomes "…". What has the same left has the same cause.
[[nodiscard]] std::string cause_of(const std::string& error);
/// The longest text that every error of the cause has in it, to find them by.
[[nodiscard]] std::string common_text(const std::string& cause);

/// Why sagas are STUCK.
struct Cause {
  ReasonClass reason_class = ReasonClass::technical;
  std::string participant;
  std::string step;  ///< payment.Capture
  std::string text;  ///< cause_of() their errors
  std::uint64_t sagas = 0;
  TimePoint oldest{};  ///< began then

  [[nodiscard]] bool is_of(const StuckReason& reason) const {
    return reason_class == reason.reason_class && step == reason.step && text == cause_of(reason.error);
  }
};

struct Causes {
  std::vector<Cause> all;  ///< of the most sagas first
  bool more = false;       ///< only the oldest STUCK sagas were looked at
};
/// Each saga counts once, by what made it STUCK first.
[[nodiscard]] Causes causes(postgres::Pool& pool);

}  // namespace quadrille::tracker
