#include "checker/policy.hpp"
#include "core/strict_json.hpp"
#include "core/text_file.hpp"

#include <nlohmann/json.hpp>

#include <stdexcept>

namespace quadrille::checker {

namespace {
constexpr const char* schema = "quadrille-baseline/1";
}

Baseline::Baseline(const std::filesystem::path& file) {
  bool ours = false;
  try {
    constexpr std::size_t max_mib = 64;
    const auto document = parse_strict_json(read_text_file(file, max_mib));
    ours = document.at("schema") == schema;
    for (const auto& entry : document.at("findings")) known_.insert(entry.at("fingerprint").get<std::string>());
  } catch (const JsonError& error) {
    throw std::runtime_error("--baseline: " + file.string() + " is not a baseline (" + error.what() +
                             "); make one with --write-baseline FILE");
  } catch (const nlohmann::json::exception&) {
    ours = false;
  }
  if (!ours)
    throw std::runtime_error("--baseline: " + file.string() +
                             " is not a baseline; make one with --write-baseline FILE");
}

void Baseline::apply(std::vector<Finding>& findings) const {
  for (auto& finding : findings)
    if (finding.suppressed.empty() && finding.code != unreadable && known_.contains(fingerprint(finding)))
      finding.suppressed = "in the baseline";
}

std::string Baseline::write(const std::vector<Finding>& findings) {
  auto list = nlohmann::ordered_json::array();
  for (const auto& finding : findings)
    if (finding.suppressed.empty())
      list.push_back({{"fingerprint", fingerprint(finding)}, {"code", finding.code}, {"message", finding.message}});
  return nlohmann::ordered_json{{"schema", schema}, {"findings", list}}.dump(2) + "\n";
}

}  // namespace quadrille::checker
