#pragma once

#include "quadrille/error.hpp"

#include <exception>
#include <new>
#include <system_error>

namespace quadrille {

/// What a service ends with when it cannot go on. Whoever runs it goes by that: compose/systemd starts it again after
/// the one and not after the other.
inline constexpr int server_is_away = 1;   ///< NATS or PostgreSQL did not answer in time: it may the next time
inline constexpr int set_up_is_wrong = 2;  ///< a person has to mend it

/// For a service's --help.
inline constexpr const char* exit_codes =
    "Exit code: 0 graceful stop, 1 a server is unavailable or a port is taken (restart it), 2 configuration error.";

[[nodiscard]] inline int exit_code_of(const std::exception& error) {
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return server_is_away;
  if (const auto* system = dynamic_cast<const std::system_error*>(&error))
    for (const auto shortage : {std::errc::resource_unavailable_try_again, std::errc::not_enough_memory,
                                std::errc::too_many_files_open, std::errc::too_many_files_open_in_system,
                                std::errc::no_space_on_device})
      if (system->code() == shortage) return server_is_away;
  const auto* ours = dynamic_cast<const Error*>(&error);
  if (ours == nullptr) return set_up_is_wrong;
  const bool temporary =
      ours->disposition() == Disposition::retry ||
      ours->reason_class() == ReasonClass::technical || ours->reason_class() == ReasonClass::overload;
  return temporary ? server_is_away : set_up_is_wrong;
}

}  // namespace quadrille
