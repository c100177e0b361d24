#pragma once

#include "scaffold/edits.hpp"

#include <map>
#include <string>

namespace quadrille::scaffold {

/// The value of each @name@ in a template.
using TemplateValues = std::map<std::string, std::string>;

[[nodiscard]] std::string filled(std::string text, const TemplateValues& values);

/// Creates the files of a folder in tools/scaffold/templates. Their paths are templates too.
void create_from_templates(Edits& edits, const std::string& folder, const TemplateValues& values);

}  // namespace quadrille::scaffold
