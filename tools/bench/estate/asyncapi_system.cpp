#include "bench/estate/estate.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <random>

namespace quadrille::estate {
namespace {

constexpr std::array domain_words{"orders",  "billing", "stock",   "shipping", "catalog", "accounts",
                                  "returns", "pricing", "support", "fraud",    "loyalty", "search",
                                  "tax",     "reviews", "finance", "marketing"};
constexpr std::array role_words{"api", "intake", "planner", "ledger", "worker", "notifier", "reports", "archive"};
constexpr std::array verb_words{"Opened", "Changed", "Closed"};

/// Numbers the words once they are used up.
template <std::size_t count>
std::string nth_word(const std::array<const char*, count>& words, std::size_t index) {
  return words[index % count] + (index < count ? "" : std::to_string(index / count + 1));
}

std::string capitalized(std::string word) {
  word.front() = static_cast<char>(word.front() - 'a' + 'A');
  return word;
}

/// Each message has a channel of its own.
std::string asyncapi_text(const std::string& title, const std::string& domain,
                          const std::map<std::string, std::string>& actions) {
  std::string channels;
  std::string operations;
  for (const auto& [message, action] : actions) {
    channels +=
        "  " + message + ": {address: " + message + ", messages: {" + message + ": {payload: {type: object}}}}\n";
    operations +=
        "  " + action + message + ": {action: " + action + ", channel: {$ref: '#/channels/" + message + "'}}\n";
  }
  return "asyncapi: 3.0.0\ninfo: {title: " + title + ", version: 1.0.0, tags: [{name: " + domain + "}]}\nchannels:\n" +
         channels + "operations:\n" + operations;
}

}  // namespace

Estate generate_asyncapi(std::uint64_t seed, std::size_t services) {
  const auto per_domain =
      std::max<std::size_t>(5, static_cast<std::size_t>(std::sqrt(static_cast<double>(services))) + 1);
  const auto domain = [&](std::size_t service) { return nth_word(domain_words, service / per_domain); };
  const auto role = [&](std::size_t service) { return nth_word(role_words, service % per_domain); };
  std::mt19937_64 random(seed);
  std::vector<std::map<std::string, std::string>> actions(services);
  const auto connect = [&](std::size_t from, std::size_t to) {
    const auto message = capitalized(domain(from)) + capitalized(role(from)) + verb_words[random() % verb_words.size()];
    actions[from][message] = "send";
    actions[to][message] = "receive";
  };
  for (std::size_t service = 1; service < services; ++service) {
    const auto position = service % per_domain;
    for (int i = 0; i < 2 && position > 0; ++i) connect(service - 1 - random() % position, service);
    if (service >= per_domain && (position == 0 || random() % 3 == 0))
      connect(random() % (service - position), service);
    if (position > 0 && random() % 12 == 0) connect(service, service - position);
  }
  Estate estate;
  for (std::size_t service = 0; service < services; ++service) {
    const auto title = domain(service) + "-" + role(service);
    estate.files[title + ".yaml"] = asyncapi_text(title, domain(service), actions[service]);
  }
  return estate;
}

}  // namespace quadrille::estate
