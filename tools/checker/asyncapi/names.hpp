#pragma once

#include "checker/asyncapi/application.hpp"
#include "checker/asyncapi/discovery.hpp"

namespace quadrille::asyncapi {

/// Documents that share the default title of a generator are named after their files or folders instead.
void replace_default_titles(std::vector<Source>& sources);

/// The title in the settings of a catalog, or else the name of the folder that has all the input. May be empty.
[[nodiscard]] std::string system_name(const FoundInput& found);

}  // namespace quadrille::asyncapi
