#include "scaffold/template_files.hpp"

#include "support/data/data_folder.hpp"

namespace quadrille::scaffold {

std::string filled(std::string text, const TemplateValues& values) {
  for (const auto& [name, value] : values) {
    const auto mark = "@" + name + "@";
    for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at + value.size()))
      text.replace(at, mark.size(), value);
  }
  return text;
}

void create_from_templates(Edits& edits, const std::string& folder, const TemplateValues& values) {
  const auto source = data::folder("templates") / folder;
  Edits templates(source);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(source)) {
    if (!entry.is_regular_file()) continue;
    const auto path = entry.path().lexically_relative(source);
    edits.create(filled(path.string(), values), filled(templates.text(path), values));
  }
}

}  // namespace quadrille::scaffold
