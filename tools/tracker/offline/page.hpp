#pragma once

#include "contract/model.hpp"

#include <nlohmann/json.hpp>

#include <string>

namespace quadrille::tracker {

/// The console's debugger as one HTML file that loads nothing. `saga` comes from replay::describe_saga().
[[nodiscard]] std::string offline_page(const nlohmann::ordered_json& saga, const contract::Model& model);

}  // namespace quadrille::tracker
