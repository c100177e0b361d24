#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

#include <set>

namespace quadrille::contract {

/// The events that win no race although no `leaves_open` names them, because their saga could not go on if they did:
/// reminders, and failures of a pivot that lead to another try. Maps a step's full name to short names of events.
/// It looks at this file alone, so that every program and tool finds the same, and only if that holds the whole flow.
[[nodiscard]] std::multimap<std::string, std::string> implied_open_events(const google::protobuf::FileDescriptor& file);

/// Adds them to those steps that the model has.
void add_implied_open_events(const google::protobuf::FileDescriptor& file, Model& model);

/// A pivot in a loop leaves an event open for a rival of all rounds, such as a cancellation. Returns the events of that
/// kind which still decide against `step`, because it belongs to one round. `model` needs the pivot's whole file.
[[nodiscard]] std::set<std::string> round_ending_events(const Model& model, const Step& pivot, const Step& step);

}  // namespace quadrille::contract
