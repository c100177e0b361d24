#pragma once

#include "http/http_message.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::http {

using Handler = std::function<Response(const Request&)>;
/// What it returns is called again and again for the next piece of an answer that goes on.
using Chunks = std::function<std::function<std::string()>(const Request&)>;

class RequestQueue;

struct Route {
  std::string method;
  std::string path;
  bool below = false;  ///< every path with one more part than `path`
  Handler handler;
  Chunks chunks;  ///< instead of a handler
  std::string content_type;
  RequestQueue* queue = nullptr;  ///< of a handler
  bool is_probe = false;
};

/// The names and values of a query, or of a body of the type application/x-www-form-urlencoded.
[[nodiscard]] std::multimap<std::string, std::string> read_form(std::string_view text);

/// What is served where. Filled before it is asked; thread-safe then.
class Routes {
 public:
  void add(Route route) { routes_.push_back(std::move(route)); }

  /// Sets what the address says of the request. Null where nothing is served there; `refusal` says why.
  [[nodiscard]] const Route* find(std::string_view target, Request& request, Response& refusal) const;

 private:
  std::vector<Route> routes_;
};

}  // namespace quadrille::http
