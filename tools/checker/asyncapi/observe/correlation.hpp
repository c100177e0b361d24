#pragma once

#include "checker/asyncapi/observe/flows.hpp"

namespace quadrille::observe {

/// The identifier that ties the most types of messages together, in the form that MessageFields::value() takes. It is
/// followed by the names under which other types have the same values. Empty if there is none.
[[nodiscard]] std::string propose_correlation(const std::vector<Sighting>& sightings);

/// The value of the first of these names, which are separated by commas, among the sample's identifiers.
[[nodiscard]] std::string correlation_of(const Sample& sample, const std::string& names);

}  // namespace quadrille::observe
