#include "local_servers/dev/exports.hpp"

#include <cctype>

namespace quadrille::dev {
namespace {

std::string variable_prefix(const std::string& participant) {
  std::string prefix;
  for (const unsigned char letter : participant)
    prefix += std::isalnum(letter) != 0 ? static_cast<char>(std::toupper(letter)) : '_';
  return prefix;
}

}  // namespace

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
  return lines;
}

}  // namespace quadrille::dev
