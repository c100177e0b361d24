#pragma once

#include "quadrille/edge.hpp"
#include "runtime/steps/part.hpp"

#include <google/protobuf/message.h>
#include <nlohmann/json_fwd.hpp>

namespace quadrille::runtime {

/// Throws Error(stop) if an `Edge::end_event` names a wrong event or field.
void check_end_events(const Part& part, const Edge& edge);

/// The fields of an end event that a client of the HTTP API gets: those of `Edge::end_event`, or else `reason`. At any
/// depth, they lack those that are personal, that hold an erased value, or that are of the type Any, whose content the
/// contract does not describe.
[[nodiscard]] nlohmann::json fields_for_clients(const Edge& edge, const google::protobuf::Message& event);

}  // namespace quadrille::runtime
