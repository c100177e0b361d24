#pragma once

#include <string_view>

namespace quadrille {

/// The reason of a pending message contains this if its step has postponed its first call after an absence of the
/// participant. Such a message has not had its turn.
inline constexpr std::string_view catching_up_reason =
    "the participant is catching up, and a later message may have cancelled this saga";

}  // namespace quadrille
