#pragma once

#include "quadrille/edge.hpp"
#include "runtime/steps/part.hpp"

#include <expected>
#include <string>

namespace quadrille::runtime {

/// The rule of Edge::access() that applies to one request.
struct Access {
  const Edge::Callers::Rule* rule = nullptr;  ///< null if every caller may
  std::string caller{};
  bool may_create = false;  ///< the rule is not asked about an aggregate without events

  [[nodiscard]] bool has_rule() const { return rule != nullptr; }
  /// `state` is null for an aggregate without events. The error is the text of what the rule has thrown.
  [[nodiscard]] std::expected<bool, std::string> ask(const Part& part, const std::string& key,
                                                     const Aggregate* state) const try {
    if (rule == nullptr || (state == nullptr && may_create)) return true;
    return state == nullptr ? (*rule)(caller, key, *part.participant().new_aggregate()) : (*rule)(caller, key, *state);
  } catch (const std::exception& error) {
    return std::unexpected(std::string("a request is refused, because the rule of edge.access has thrown: ") +
                           error.what());
  }
};

}  // namespace quadrille::runtime
