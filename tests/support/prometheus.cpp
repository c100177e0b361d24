#include "support/prometheus.hpp"

#include "local_servers/embedded/probe.hpp"
#include "support/places.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <fstream>
#include <iterator>
#include <regex>
#include <stdexcept>

namespace quadrille::support {
namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds patience{60};

std::string hurried_rules() {
  std::ifstream file(root() / "compose/prometheus/alerts.yml");
  const std::string rules{std::istreambuf_iterator<char>(file), {}};
  if (rules.empty()) throw std::runtime_error("compose/prometheus/alerts.yml cannot be read");
  return std::regex_replace(rules, std::regex("for: [0-9]+m"), "for: 1s");
}

}  // namespace

Prometheus::Prometheus(const std::filesystem::path& folder, const std::vector<std::string>& targets)
    : port_(embedded::free_port()) {
  const auto program = embedded::find_program("prometheus");
  if (program.empty()) throw std::runtime_error("no prometheus: tools/test --all installs it (Debian package prometheus)");
  std::filesystem::create_directories(folder);
  std::ofstream(folder / "alerts.yml") << hurried_rules();
  Json scraped{{"job_name", "quadrille"}};
  scraped["static_configs"] = Json::array({Json{{"targets", targets}}});
  Json config{{"global", {{"scrape_interval", "1s"}, {"scrape_timeout", "1s"}, {"evaluation_interval", "1s"}}}};
  config["rule_files"] = Json::array({"alerts.yml"});
  config["scrape_configs"] = Json::array({scraped});
  std::ofstream(folder / "prometheus.yml") << config.dump();  // JSON is YAML
  process_.emplace(embedded::Command{
      .arguments = {program.string(), "--config.file", (folder / "prometheus.yml").string(), "--storage.tsdb.path",
                    (folder / "data").string(), "--web.listen-address", "127.0.0.1:" + std::to_string(port_)},
      .output = folder / "prometheus.log"});
}

std::set<std::string> Prometheus::firing() const {
  std::set<std::string> names;
  const auto answer = httplib::Client("127.0.0.1", port_).Get("/api/v1/alerts");
  if (!answer || answer->status != 200) return names;
  const auto all = Json::parse(answer->body);
  for (const auto& alert : all["data"]["alerts"]) {
    const auto& labels = alert["labels"];
    if (alert["state"] == "firing")
      names.insert(labels["alertname"].get<std::string>() + "{" +
                   labels.value("participant", labels.value("saga", "")) + "}");
  }
  return names;
}

bool Prometheus::await_firing(const std::string& alert) const {
  return embedded::await([&] { return firing().contains(alert); }, patience);
}

bool Prometheus::await_silence() const {
  return embedded::await([&] { return firing().empty(); }, patience);
}

}  // namespace quadrille::support
