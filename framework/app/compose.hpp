#pragma once

#include "runtime/service/service.hpp"

namespace quadrille::app {

/// The owner of a running participant: the process of run(), or a Runtime.
class Host : public runtime::Stopper {
 public:
  /// The result lives while the participant connects to its servers.
  [[nodiscard]] virtual std::shared_ptr<void> connecting() { return nullptr; }
  /// The result lives while the service may be used.
  [[nodiscard]] virtual std::shared_ptr<void> serving(runtime::Service& /*service*/) { return nullptr; }
  [[nodiscard]] virtual bool await_stop(std::chrono::milliseconds timeout) = 0;
  /// True after stop_because().
  [[nodiscard]] virtual bool has_failed() = 0;
};

/// `edge` with the routes that a participant in the short C++ form adds itself.
[[nodiscard]] Edge with_routes(const Participant& participant, Edge edge);

/// Runs the participant until its host asks it to stop. Starts it again after an Error(retry), and throws other errors.
void serve(Participant& participant, const Edge& edge, const runtime::Settings& settings, const telemetry::Log& log,
           Host& host);

}  // namespace quadrille::app
