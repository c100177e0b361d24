#pragma once

#include "jetstream/connection.hpp"
#include "ports/broker.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// Broker::serve and Broker::ask over core NATS. Subscriptions survive reconnects; a question asked while the
/// connection is down is not heard.
[[nodiscard]] std::unique_ptr<Serving> serve(Connection& connection, const std::string& subject,
                                             const std::string& group, Answerer answer);
[[nodiscard]] std::vector<std::string> ask(Connection& connection, const std::string& subject,
                                           const std::string& question, std::size_t enough,
                                           std::chrono::milliseconds longest);

}  // namespace quadrille::jetstream
