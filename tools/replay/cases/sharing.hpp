#pragma once

#include "replay/cases/footprint.hpp"

namespace quadrille::cases {

/// A saga among the others of one `what-if`.
struct SharingSaga {
  std::string key;
  Footprint footprint;
  TimePoint unknown_from = TimePoint::max();  ///< from then on, nobody knows what it would do
};

/// For each saga, why the others make its ending unknown. The text is empty if they do not.
///
/// A saga becomes unknown when it meets a balance or tables that another one has changed, or races with another one.
/// An unknown order may refund any customer or restock any item. So from the first unknown saga on, every saga that
/// uses anything shared is unknown too.
[[nodiscard]] std::vector<std::string> doubts_from_sharing(const std::vector<SharingSaga>& sagas);

}  // namespace quadrille::cases
