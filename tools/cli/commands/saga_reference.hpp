#pragma once

#include "replay/cases/saga_finder.hpp"

namespace quadrille::tool {

inline constexpr const char* saga_reference_help = "Business key (such as an order id), saga id or event id";

/// The newest of the sagas that match `id`; names the others on stderr. Returns `id` if there are none.
[[nodiscard]] std::string newest_saga(const std::string& id, const std::vector<std::string>& matches);

/// Finds the saga that `id` refers to, and warns on stderr of databases that could not be consulted.
[[nodiscard]] std::string resolve_saga(cases::SagaFinder& finder, const std::string& id);

}  // namespace quadrille::tool
