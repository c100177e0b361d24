#include "graph/report/report.hpp"

#include "graph/policy_hash.hpp"
#include "graph/report/page.hpp"
#include "graph/report/report_model.hpp"
#include "graph/report/report_pictures.hpp"
#include "graph/svg.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <map>

namespace quadrille::report {
namespace {

/// The page's files with this ending, joined in the order of CMakeLists.txt.
std::string page_source(std::string_view ending) {
  std::string text;
  for (const auto& file : page_files())
    if (file.name.ends_with(ending)) text += file.bytes;
  return text;
}

/// JSON inside a script element: no name can end it.
std::string embeddable(const nlohmann::json& model) {
  const auto plain = model.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  std::string text;
  std::size_t at = 0;
  for (auto open = plain.find('<'); open != std::string::npos; at = open + 1, open = plain.find('<', at))
    text.append(plain, at, open - at).append("\\u003c");
  text.append(plain, at);
  return text;
}

/// The template with {{name}} filled in. One pass: what is filled in is not looked at again.
std::string fill(std::string_view page, const std::map<std::string, std::string, std::less<>>& parts) {
  std::string text;
  for (std::size_t at = 0; at < page.size();) {
    const auto open = page.find("{{", at);
    const auto close = page.find("}}", open);
    text += page.substr(at, open - at);
    if (close == std::string_view::npos) break;
    text += parts.at(std::string(page.substr(open + 2, close - open - 2)));
    at = close + 2;
  }
  return text;
}

}  // namespace

std::map<std::string, std::string> event_comments(const contract::Model& model,
                                                  const google::protobuf::DescriptorPool& pool) {
  std::map<std::string, std::string> comments;
  const auto add = [&](const auto& declaration) {
    google::protobuf::SourceLocation source;
    if (declaration.GetSourceLocation(&source))
      comments[std::string(declaration.full_name())] = source.leading_comments + source.trailing_comments;
  };
  for (const auto& [name, event] : model.events) {
    const auto* type = pool.FindMessageTypeByName(name);
    if (type == nullptr) continue;
    add(*type);
    for (int i = 0; i < type->field_count(); ++i) add(*type->field(i));
  }
  return comments;
}

std::string as_html(const Report& input) {
  const auto style = graph::svg_style() + page_source(".css");
  const auto script = page_source(".js");
  auto model = model_of(input);
  add_pictures(input, model);
  return fill(page_source(".html"),
              {{"policy", "default-src 'none'; style-src " + graph::policy_hash(style) + "; script-src " +
                              graph::policy_hash(script) + "; base-uri 'none'; form-action 'none'"},
               {"style", style},
               {"model", embeddable(model)},
               {"script", script}});
}

}  // namespace quadrille::report
