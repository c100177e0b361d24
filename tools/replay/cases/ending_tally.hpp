#pragma once

#include "replay/cases/forecast.hpp"

#include <tuple>

namespace quadrille::cases {

/// The answer of `case what-if`: the sagas, grouped by their predicted ending and the first step that differs.
class EndingTally {
 public:
  explicit EndingTally(std::size_t keys_per_group) : keys_per_group_(keys_per_group) {}

  void add(const Forecast& forecast);

  /// Changed endings come first.
  [[nodiscard]] std::string as_text() const;

 private:
  struct Group {
    std::size_t sagas = 0;
    std::vector<std::string> keys;
    std::string doubt;  ///< of its first saga
    bool has_other_doubts = false;
  };
  /// The kind, the change of the ending, and the first difference.
  using Heading = std::tuple<Prediction::Kind, std::string, std::string>;

  [[nodiscard]] std::string group_text(const Heading& heading, const Group& group) const;

  const std::size_t keys_per_group_;
  std::size_t sagas_ = 0;
  std::size_t partly_checked_ = 0;  ///< among the unchanged sagas
  std::map<Heading, Group> groups_;
};

}  // namespace quadrille::cases
