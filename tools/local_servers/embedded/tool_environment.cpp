#include "local_servers/embedded/tool_environment.hpp"

#include "core/tool_marker.hpp"

namespace quadrille::embedded {

std::map<std::string, std::string> tool_environment(std::map<std::string, std::string> variables) {
  variables[tool_marker_variable] = "1";
  return variables;
}

}  // namespace quadrille::embedded
