#include "graph/report/report.hpp"

#include "core/sha256.hpp"
#include "graph/report/page.hpp"
#include "graph/report/report_model.hpp"
#include "graph/report/report_pictures.hpp"
#include "graph/svg.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <map>

namespace quadrille::report {
namespace {

unsigned from_hex(char digit) { return static_cast<unsigned>(digit <= '9' ? digit - '0' : digit - 'a' + 10); }

/// A source expression of a Content-Security-Policy: allows this text, and no other, to run or to style.
std::string allowed(std::string_view text) {
  constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  const auto hex = sha256(text);
  std::string base64;
  unsigned bits = 0;
  int count = 0;
  for (const char digit : hex) {
    bits = (bits << 4U) | from_hex(digit);
    for (count += 4; count >= 6; count -= 6) base64 += alphabet[(bits >> static_cast<unsigned>(count - 6)) & 63U];
  }
  if (count > 0) base64 += alphabet[(bits << static_cast<unsigned>(6 - count)) & 63U];
  while (base64.size() % 4 != 0) base64 += '=';
  return "'sha256-" + base64 + "'";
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
  const auto style = graph::svg_style() + std::string(page_style());
  const std::string script(page_script());
  auto model = model_of(input);
  add_pictures(input, model);
  return fill(page_html(), {{"policy", "default-src 'none'; style-src " + allowed(style) + "; script-src " +
                                           allowed(script) + "; base-uri 'none'; form-action 'none'"},
                            {"style", style},
                            {"model", embeddable(model)},
                            {"script", script}});
}

}  // namespace quadrille::report
