#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quadrille::http {

/// What one client may take, and all of them together; framework/docs/reference/http-api.md has the table for people.
struct Limits {
  std::size_t largest_head = 64U << 10U;  ///< request line and headers; load balancers pass on this much
  std::size_t largest_body = 1U << 20U;
  /// For a request to be here as a whole, and for an answer to be taken. A connection without a request ends as late.
  std::chrono::milliseconds longest_wait{30'000};
  /// Between two requests. A load balancer must be the first to close, or it may send into a closing connection.
  std::chrono::milliseconds idle_timeout = std::chrono::minutes(65);

  /// A connection takes 4 kB, with TLS 75 kB, apart from what most_bytes counts. Never more than half
  /// of the descriptors that the process may have.
  std::size_t most_connections = 16'384;
  std::size_t most_tls_connections = 1'024;
  /// Requests and answers that are held for clients, all together.
  std::size_t most_bytes = 128U << 20U;

  std::uint32_t requests_per_second = 0;  ///< of one client, by its address; 0: as many as it likes

  /// How long a request waits for a worker, and how many wait in one queue.
  std::chrono::milliseconds max_queue_time{2'000};
  std::size_t max_queued = 1'024;

  std::size_t workers = 64;       ///< requests in progress for each queue, unless its route names a number
  std::size_t most_streams = 16;  ///< answers that go on; each takes a worker of its own
};

}  // namespace quadrille::http
