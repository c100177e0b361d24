#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>

namespace quadrille::runtime {

/// Where a process may die between two effects that belong together. In the test build (QUADRILLE_FAULT_POINTS) it does
/// so, by SIGKILL, at the point that the variable QUADRILLE_FAULT_POINT names, or the n-th time that it comes there
/// with the aggregate of a key (`recorded:4@order-17`); elsewhere a point is nothing at all.
enum class FaultPoint : std::uint8_t {
  claimed,           ///< a batch has entered its messages in the inbox; no step has run
  recorded,          ///< a batch has said everything; nothing is committed
  committed,         ///< a batch is committed; nothing is acknowledged
  acknowledged,      ///< a batch is over; its events may not be published yet
  published,         ///< the broker has an event; it is in the outbox still
  removed,           ///< and is not any more
  waiting_recorded,  ///< a message of the waiting room is handled; nothing is committed
  waiting_over,      ///< and is committed
  command_recorded,  ///< a command has run; nothing is committed
  command_over,      ///< and is committed; its caller knows nothing
  leases_surplus,    ///< another instance has come; it has not been given its part of the leases
};

inline constexpr std::array fault_point_names{"claimed",        "recorded",   "committed",        "acknowledged",
                                              "published",      "removed",    "waiting_recorded", "waiting_over",
                                              "command_recorded", "command_over",
                                              "leases_surplus"};

#ifdef QUADRILLE_FAULT_POINTS
/// `concerns` tells whether the aggregate of a key takes part in what is done there.
void fault_point(FaultPoint point, const std::function<bool(const std::string& key)>& concerns = {});
#else
template <class... Concerns>
void fault_point(FaultPoint, const Concerns&...) {}
#endif

}  // namespace quadrille::runtime
