#pragma once

#include "core/clock.hpp"
#include "http/http_message.hpp"
#include "http/http_server.hpp"
#include "ports/store.hpp"
#include "quadrille/edge.hpp"
#include "runtime/commands/command_runner.hpp"
#include "runtime/webhooks/notice_intake.hpp"
#include "runtime/common/places.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "telemetry/log.hpp"
#include "telemetry/metrics.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace quadrille::runtime {

/// A participant's commands and views over HTTP. Thread-safe.
class EdgeService {
 public:
  struct Settings {
    /// Names who asks; whose keys are apart from those of others then. Empty: all are one caller.
    std::string caller_header;
    std::string dev_caller{};  ///< the setting `http-dev-caller`
    Limits limits;
    /// Views and lists that are in the database at a time; the others wait. What the loops do needs connections too.
    std::size_t most_at_once = 4;
  };

  /// Commands of one route in the engine at a time.
  static constexpr std::size_t max_commands = 96;

  EdgeService(const Part& part, const Edge& edge, Store& store, CommandRunner& commands, NoticeIntake& notices,
              const Clock& clock, const telemetry::Log& log, Settings settings);

  /// Registers every route. The server does not outlive this object.
  void serve(http::HttpServer& server);
  /// Answers the requests that wait for the end of a saga.
  void stop() { stopping_ = true; }

 private:
  /// A handler that turns what `work` throws into an answer. `work` is given a place for the message that it reads,
  /// whose personal data is not logged.
  [[nodiscard]] http::Handler guarded(std::function<http::Response(const http::Request&, MessagePtr&)> work) const;
  void serve_list(http::HttpServer& server, const Edge::ListRoute& route);
  [[nodiscard]] http::Response command(const Edge::CommandRoute& route, const http::Request& request,
                                       MessagePtr& command);
  /// Adds Location to a 201, and the saga's state if the caller prefers to wait.
  void complete(http::Response& response, const Edge::CommandRoute& route, const http::Request& request);
  [[nodiscard]] http::Response saga(const std::string& key, const std::string& saga_id, const http::Request& request);
  /// Null if the aggregate has no events, or the caller may not see it.
  [[nodiscard]] const Aggregate* visible_state(UnitOfWork& unit, const std::string& key, const Access& access) const;
  /// saga() for a caller who may not have sent its command.
  [[nodiscard]] http::Response saga_of_caller(const http::Request& request);
  [[nodiscard]] http::Response view(const Edge::ViewRoute& route, const http::Request& request);

  const Part& part_;
  const Edge& edge_;
  Store& store_;
  CommandRunner& commands_;
  NoticeIntake& notices_;
  const Clock& clock_;
  const telemetry::Log& log_;
  const Settings settings_;
  const Callers callers_{edge_, settings_.caller_header, settings_.dev_caller};
  std::atomic<bool> stopping_ = false;
  Places waiting_places_{max_commands / 2};
  const http::Queue reads_{"views and lists", settings_.most_at_once};
};

}  // namespace quadrille::runtime
