#pragma once

#include "core/worker_pool.hpp"
#include "http/crowd.hpp"
#include "http/limits.hpp"
#include "http/rate.hpp"
#include "http/request_queue.hpp"
#include "http/routes.hpp"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <map>
#include <optional>
#include <string>

namespace quadrille::http {

/// What all connections of a server share. One thread reads and writes for all of them, so that a client who is slow or
/// silent costs memory and no thread; handlers run in the workers.
struct Site {
  Site(const Limits& its_limits, std::size_t most_clients)
      : limits(its_limits), rate(its_limits.requests_per_second), crowd(most_clients, its_limits.most_bytes) {}

  const Limits limits;
  Routes routes;
  std::function<std::optional<Response>(const Request&)> guard;
  std::map<std::string, std::string> always;  ///< headers of every answer
  std::atomic<bool> draining{false};
  std::atomic<bool> stopping{false};
  std::size_t streams = 0;  ///< of the thread that reads and writes, as the crowd
  Rate rate;                ///< likewise
  Crowd crowd;
  boost::asio::io_context io{1};
  std::function<void(const Route&)> on_overload = [](const Route&) {};
  std::map<std::string, RequestQueue> queues;  ///< by name
  // Each keeps a thread, so probes are answered even if the system refuses further threads.
  WorkerPool pool{SIZE_MAX};
  WorkerPool probe_pool{SIZE_MAX};
};

}  // namespace quadrille::http
