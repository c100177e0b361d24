#include "tracker/access/token_files.hpp"

#include "quadrille/error.hpp"
#include "tracker/access/token.hpp"

#include <fstream>

namespace quadrille::tracker {
namespace {

/// An empty list would open reading on loopback to everybody.
std::vector<OperatorEntry> no_operator() { return {{"", Role::none, ""}}; }

template <class Value, class Read>
Reloaded<Value> follow_grants(const std::string& file, Read read, Value nothing,
                              const std::function<void(const std::string&)>& warn) {
  const auto load = [=, has_started = false]() mutable -> Value {
    if (!std::exchange(has_started, true) || !std::ifstream(file)) return read(file);
    try {
      return read(file);
    } catch (const std::runtime_error& error) {
      warn(error.what() + std::string("; this file grants no access until it is repaired"));
      return nothing;
    }
  };
  return {{file}, load, warn};
}

}  // namespace

TokenFiles::TokenFiles(Settings settings)
    : settings_(std::move(settings)),
      acting_(
          follow_grants(settings_.acting, std::bind_front(read_token, "token-file"), std::string(), settings_.warn)),
      reading_(follow_grants(settings_.reading, std::bind_front(read_token, "read-token-file"), std::string(),
                             settings_.warn)),
      operators_(follow_grants(settings_.operators, read_operators, no_operator(), settings_.warn)) {
  static_cast<void>(checked());
}

Tokens TokenFiles::checked() const {
  Tokens tokens{*acting_.get(), *reading_.get(), *operators_.get(), settings_.proxy_user_header};
  check_distinct(tokens);
  has_warned_ = false;
  return tokens;
}

std::shared_ptr<const Tokens> TokenFiles::get() const try {
  return std::make_shared<Tokens>(checked());
} catch (const Error& error) {
  if (!has_warned_.exchange(true)) settings_.warn(error.what() + std::string("; no token is accepted until then"));
  return std::make_shared<Tokens>(Tokens{.operators = no_operator()});
}

}  // namespace quadrille::tracker
