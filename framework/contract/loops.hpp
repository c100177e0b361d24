#pragma once

#include "contract/model.hpp"

#include <map>
#include <set>
#include <string>

namespace quadrille::contract {

/// By the full name of a step that begins a round of an outer loop: the names of the bounded loops within that one.
/// The saga enters them again in each round, so the step sets their counts back.
using InnerLoops = std::map<std::string, std::set<std::string>>;

/// A running participant knows only its own file. `file` restricts the search to the steps of that file.
[[nodiscard]] InnerLoops inner_loops(const Model& model, const std::string& file = {});
[[nodiscard]] InnerLoops inner_loops(const google::protobuf::FileDescriptor& file);

/// By the full name of a step within a bounded loop: the loops that the saga has left for good before that one. A loop
/// that is left by a success keeps its count, because idempotency keys depend on it.
[[nodiscard]] InnerLoops earlier_loops(const google::protobuf::FileDescriptor& file);

}  // namespace quadrille::contract
