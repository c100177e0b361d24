#include "checker/asyncapi/documents.hpp"

#include "core/lower_case.hpp"
#include "core/percent_encoding.hpp"
#include "core/strict_json.hpp"
#include "core/text_file.hpp"
#include "core/utf8.hpp"

#include <sstream>
#include <yaml-cpp/depthguard.h>
#include <yaml-cpp/yaml.h>

namespace quadrille::asyncapi {
namespace {

using nlohmann::json;

constexpr std::size_t max_file_mib = 4;
constexpr int max_depth = 100;
constexpr const char* too_deep =
    "nested more than 100 levels deep; flatten the document, and remove aliases that contain themselves";

/// Expands aliases and merge keys. All scalars become strings.
class YamlConverter {
 public:
  json convert(const YAML::Node& node, int depth) {
    constexpr std::size_t max_values = 1'000'000;
    constexpr std::size_t max_bytes = 32U << 20U;
    if (depth > max_depth) throw std::runtime_error(too_deep);
    bytes_ += node.Scalar().size();
    if (++values_ > max_values || bytes_ > max_bytes)
      throw std::runtime_error("more than 1,000,000 values or 32 MiB after expanding aliases; use $ref instead");
    if (node.IsScalar()) return to_text(node.Scalar());
    if (node.IsMap()) return convert_map(node, depth + 1);
    json list;
    for (const auto& item : node) list.push_back(convert(item, depth + 1));
    return list;
  }

 private:
  json convert_map(const YAML::Node& node, int depth) {
    auto map = json::object();
    for (const auto& entry : node) {
      const auto name = convert(entry.first, depth);
      const auto key = name.is_string() ? name.get<std::string>() : name.dump();
      if (!map.emplace(key, convert(entry.second, depth)).second)
        throw YAML::Exception(entry.first.Mark(), "duplicate key '" + key + "'; remove one");
    }
    auto merged = std::move(map["<<"]);
    map.erase("<<");
    if (merged.is_object()) merged = json::array({std::move(merged)});
    for (const auto& defaults : merged)
      if (defaults.is_object()) map.insert(defaults.begin(), defaults.end());
    return map;
  }

  std::size_t values_ = 0;
  std::size_t bytes_ = 0;
};

/// YAML::LoadAll() is not used, because it never returns for some invalid input, such as a lone comma.
bool has_second_document(const std::string& text) {
  std::istringstream lines(text);
  bool content = false;
  bool ended = false;
  for (std::string line; std::getline(lines, line);) {
    const auto first = line.find_first_not_of(" \t");
    if (first == std::string::npos || line[first] == '#' || line[0] == '%') continue;
    const bool marker = line.starts_with("---") || line.starts_with("...");
    if (ended && !marker) return true;
    ended = content && marker;
    content |= !marker;
  }
  return false;
}

std::string yaml_hint(const std::string& text) {
  if (text.starts_with("```")) return "; remove the Markdown fence";
  if (text.find("\n\t") != std::string::npos) return "; indent with spaces instead of tabs";
  return text.find("\u00a0") == std::string::npos ? "" : "; replace non-breaking spaces with plain ones";
}

json parse_document(const std::filesystem::path& file) {
  const auto text = read_text_file(file, max_file_mib);
  try {
    if (!is_text(text)) throw std::runtime_error("not valid UTF-8; save it in that encoding");
    if (lower_case(file.extension().string()) == ".json") return parse_strict_json(text);
    if (has_second_document(text)) throw std::runtime_error("several YAML documents; put each into its own file");
    return YamlConverter().convert(YAML::Load(text), 0);
  } catch (const YAML::DeepRecursion&) {
    throw std::runtime_error(file.string() + ": " + too_deep);
  } catch (const YAML::Exception& error) {
    throw std::runtime_error(file.string() + ":" + std::to_string(error.mark.line + 1) +
                             ": invalid YAML: " + error.msg + yaml_hint(text));
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(file.string() + ": " + error.what());
  }
}

std::string unescape_token(std::string token) {
  for (auto at = token.find('~'); at != std::string::npos; at = token.find('~', at + 1))
    token.replace(at, 2, token[at + 1] == '1' ? "/" : "~");
  return token;
}

}  // namespace

Value Value::operator[](const std::string& name) const {
  static const nlohmann::json missing;
  const auto* child = json->contains(name) ? &json->at(name) : &missing;
  const bool is_index = !name.empty() && name.size() < 9 && name.find_first_not_of("0123456789") == std::string::npos;
  if (json->is_array() && is_index && std::stoul(name) < json->size()) child = &json->at(std::stoul(name));
  return {child, file, pointer + (nlohmann::json::json_pointer() / name).to_string(), name};
}

std::vector<Value> Value::children() const {
  if (exists() && !json->is_structured()) fail("expected a mapping or a list");
  std::vector<Value> all;
  for (const auto& item : json->items()) all.push_back((*this)[item.key()]);
  return all;
}

std::string Value::text() const { return json->is_string() ? json->get<std::string>() : ""; }

void Value::fail(const std::string& problem) const {
  throw std::runtime_error(file.string() + "#" + pointer + ": " + problem);
}

Value Documents::open(const std::filesystem::path& file) {
  if (!std::filesystem::is_regular_file(file)) throw std::runtime_error("there is no file " + file.string());
  const auto real = std::filesystem::canonical(file);
  if (!files_.contains(real)) files_.emplace(real, parse_document(file));
  return {&files_.at(real), file, "", file.stem().string()};
}

Value Documents::resolve(Value value, int depth) {
  constexpr std::size_t max_references = 1'000'000;
  const auto reference = value["$ref"].text();
  if (reference.empty()) return value;
  if (depth > max_depth) value.fail("$ref '" + reference + "' is circular; point it at a definition");
  if (++references_ > max_references) value.fail("more than 1,000,000 references; read fewer files at once");
  if (reference.find("://") != std::string::npos)
    value.fail("$ref is a URL, which is not fetched; download the file and refer to it by its path");
  const auto hash = std::min(reference.find('#'), reference.size());
  const auto decoded = [](const std::string& text) { return percent_decode(text).value_or(text); };
  const auto file =
      hash == 0 ? value.file : (value.file.parent_path() / decoded(reference.substr(0, hash))).lexically_normal();
  if (!std::filesystem::is_regular_file(file))
    value.fail("$ref '" + reference + "': there is no file " + file.string());
  auto target = open(file);
  std::istringstream tokens(decoded(reference.substr(std::min(hash + 2, reference.size()))));
  for (std::string token; std::getline(tokens, token, '/');) {
    const auto name = unescape_token(token);
    target = target[name].exists() ? target[name] : resolve(target, depth + 1)[name];
  }
  if (!target.exists()) value.fail("$ref '" + reference + "' has no target; correct the path");
  return resolve(target, depth + 1);
}

}  // namespace quadrille::asyncapi
