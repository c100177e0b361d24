#include "checker/sarif.hpp"

#include "checker/proto_files.hpp"
#include "checker/report.hpp"
#include "checker/rule_book.hpp"
#include "core/percent_encoding.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <string_view>

namespace quadrille::checker {
namespace {

using nlohmann::ordered_json;

// What GitHub keeps of a run; findings come most severe first then.
constexpr std::size_t most_results = 5'000;

/// Code scanning resolves relative URIs against the checkout. Outside Git, the current folder stands in for it.
std::filesystem::path checkout_root() {
  auto current = std::filesystem::current_path();
  for (auto folder = current; folder != folder.root_path(); folder = folder.parent_path())
    if (std::error_code ignored; std::filesystem::exists(folder / ".git", ignored)) return folder;
  return current;
}

std::string artifact_uri(const std::string& file) {
  const auto encode = [](const std::string& path) { return percent_encode(path, reserved_in_path); };
  if (file.empty()) return ".";
  if (!file.starts_with('/') && !is_file(file)) return encode(file);  // a name in a descriptor set, or a server
  const auto path = normal_path(file);
  const auto root = checkout_root();
  return is_within(path, root) ? encode(path.lexically_relative(root).string()) : "file://" + encode(path.string());
}

ordered_json location(const contract::Location& place) {
  ordered_json physical{{"artifactLocation", {{"uri", artifact_uri(place.file)}}}};
  physical["region"] = {{"startLine", std::max(place.line, 1)}, {"startColumn", std::max(place.column, 1)}};
  return {{"physicalLocation", physical}};
}

ordered_json code_flow(const Finding& finding) {
  auto stations = ordered_json::array();
  for (const auto& station : finding.witness) {
    auto where = location(station.location);
    where["message"] = {{"text", station.label}};
    stations.push_back({{"location", where}});
  }
  return ordered_json::array({{{"threadFlows", ordered_json::array({{{"locations", stations}}})}}});
}

/// GitHub matches alerts by primaryLocationLineHash alone and merges results that share it.
ordered_json result(const Finding& finding, std::map<std::string, int>& occurrences) {
  const auto hash = fingerprint(finding);
  const auto line_hash = hash.substr(0, 16) + ":" + std::to_string(++occurrences[hash]);
  ordered_json entry{{"ruleId", finding.code},
                     {"level", name_of(finding.severity)},
                     {"message", {{"text", finding.message + "\n" + finding.hint}}},
                     {"locations", ordered_json::array({location(finding.location)})},
                     {"partialFingerprints", {{"quadrille/v1", hash}, {"primaryLocationLineHash", line_hash}}}};
  if (!finding.witness.empty()) entry["codeFlows"] = code_flow(finding);
  return entry;
}

ordered_json rules() {
  auto list = ordered_json::array();
  for (const auto& rule : rule_book())
    list.push_back({{"id", rule.code},
                    {"properties", {{"tags", {"choreography", "saga"}}}},
                    {"shortDescription", {{"text", rule.title}}},
                    {"fullDescription", {{"text", rule.why}}},
                    {"help", {{"text", rule.repair}}}});
  return list;
}

}  // namespace

std::string as_sarif(const std::vector<Finding>& findings, const std::string& version) {
  auto results = ordered_json::array();
  std::map<std::string, int> occurrences;
  // GitHub ignores the `suppressions` property and would open an alert, so suppressed findings are left out.
  for (const auto severity : {Severity::error, Severity::warning, Severity::note})
    for (const auto& finding : findings)
      if (finding.severity == severity && finding.suppressed.empty() && results.size() < most_results)
        results.push_back(result(finding, occurrences));
  const ordered_json document{
      {"$schema", "https://json.schemastore.org/sarif-2.1.0.json"},
      {"version", "2.1.0"},
      {"runs",
       ordered_json::array({{{"tool", {{"driver", {{"name", "quadrille"}, {"version", version}, {"rules", rules()}}}}},
                             {"results", results}}})}};
  return document.dump(2, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

}  // namespace quadrille::checker
