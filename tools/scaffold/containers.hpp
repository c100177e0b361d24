#pragma once

#include "scaffold/project.hpp"

#include <string>

namespace quadrille::scaffold {

inline constexpr const char* compose_file = "compose/compose.yaml";

/// The name of a project or participant as Kubernetes and image registries accept it.
[[nodiscard]] std::string dashed(std::string name);

/// Adds a participant to the Compose file and to the Kubernetes manifests, if the project has them.
void add_containers(Edits& edits, const Project& project, const std::string& participant);

}  // namespace quadrille::scaffold
