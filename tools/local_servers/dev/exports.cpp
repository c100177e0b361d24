#include "local_servers/dev/exports.hpp"

#include "local_servers/embedded/tool_environment.hpp"

#include <nlohmann/json.hpp>

#include <cctype>
#include <fstream>

namespace quadrille::dev {

std::string variable_prefix(const std::string& name) {
  std::string prefix;
  for (const unsigned char letter : name)
    prefix += std::isalnum(letter) != 0 ? static_cast<char>(std::toupper(letter)) : '_';
  return prefix;
}

std::string shell_word(const std::string& text) {
  std::string word = "'";
  for (const char letter : text) word += letter == '\'' ? std::string(R"('\'')") : std::string(1, letter);
  return word + "'";
}

std::string export_lines(System& system, bool services_started) {
  std::string lines;
  const auto add = [&](const std::string& name, const std::string& value) {
    lines += "export " + name + "=" + shell_word(value) + "\n";
  };
  add("QUADRILLE_NATS_URL", system.cluster().url());
  add("QUADRILLE_REPLICAS", std::to_string(system.cluster().size()));
  for (const auto& service : system.services()) {
    const auto& name = service.participant;
    if (name == "tracker" && service.owns_schema) {
      add("QUADRILLE_TRACKER", "http://" + system.http(name));
      add("QUADRILLE_TOKEN_FILE", service.environment.at("QUADRILLE_TOKEN_FILE"));
      continue;
    }
    if (services_started) add(variable_prefix(name) + "_URL", "http://" + system.http(name));
    add(variable_prefix(name) + "_DATABASE", system.service_url(name));
  }
  for (const auto& [name, provider] : system.providers()) add(variable_prefix(name) + "_URL", provider.url());
  return lines;
}

std::string services_json(System& system) {
  const embedded::TemporaryFolder folder;
  auto services = nlohmann::ordered_json::object();
  for (const auto& service : system.services()) {
    if (service.owns_schema) continue;
    const auto output = folder.path() / service.participant;
    const auto environment = embedded::tool_environment(service.environment);
    embedded::ChildProcess program(
        {.arguments = {service.program.string(), "openapi"}, .environment = environment, .output = output});
    if (program.wait(std::chrono::seconds(20)) != 0) continue;
    if (auto document = nlohmann::ordered_json::parse(std::ifstream(output), nullptr, false); document.is_object())
      services[service.participant] = {{"url", "http://" + system.http(service.participant)},
                                       {"openapi", std::move(document)}};
  }
  return services.dump();
}

}  // namespace quadrille::dev
