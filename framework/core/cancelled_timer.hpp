#pragma once

#include <string_view>

namespace quadrille {

/// A timer whose step has failed may have been reported as stuck. Cancelling it makes it due under this prefix and its
/// step's name, so that the sweeper withdraws the report. The prefix is stored.
inline constexpr std::string_view cancelled_timer_prefix = "cancelled ";

}  // namespace quadrille
