#pragma once

#include "quadrille/edge.hpp"
#include "quadrille/participant.hpp"
#include "quadrille/run.hpp"  // IWYU pragma: export

#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quadrille {

/// Executes one statement with text parameters in a transaction of the caller. quadrille/pqxx.hpp makes one.
using SqlExecutor = std::function<std::vector<Step::Row>(const std::string& statement, const Step::Row& parameters)>;

/// The W3C Trace Context of the span that submits a command, as its two headers have it.
struct TraceContext {
  std::string traceparent{};  ///< if it is empty or malformed, the command begins a new trace
  std::string tracestate{};
};

/// A command that was not accepted. If the disposition is `retry`, submit it again with the same idempotency key.
class CommandRefused final : public Error {
 public:
  CommandRefused(Disposition disposition, int status, const std::string& what)
      : Error(disposition, what), status_(status) {}
  /// The status that the HTTP API would send.
  [[nodiscard]] int status() const noexcept { return status_; }

 private:
  int status_;
};

/// True if the arguments are a command with which the tools start a program: `case`, `openapi` or `restore-effects`.
/// A program with its own main() passes these to run(), before it does anything else.
[[nodiscard]] bool is_tool_command(int argc, char** argv);

/// A participant inside a program that has its own main(). It installs no signal handler and never ends the process.
/// Any thread may call submit(), wait() and failure(); start() and stop() must not overlap each other.
class Runtime {
 public:
  /// `settings` are the flags of run() without their dashes, such as {"database-url", "..."}; the environment supplies
  /// the others. Throws Error(stop) for an invalid one. The participant outlives this object.
  explicit Runtime(Participant& participant, const std::multimap<std::string, std::string>& settings = {},
                   Edge edge = {});
  template <std::derived_from<Participant> Service>
  explicit Runtime(Service& participant, const std::multimap<std::string, std::string>& settings = {}, Edge edge = {})
      : Runtime(participant, {reinterpret_cast<const std::byte*>(std::addressof(participant)), sizeof(Service)},
                settings, std::move(edge)) {
    if constexpr (detail::ImplementsSteps<Service>) detail::inspected(participant);
  }
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  /// Returns when the participant runs on its own threads. Throws Error if it cannot start, and in a program that a
  /// tool has started for a command.
  void start();
  /// Waits for running steps and publishes what is committed. start() may follow.
  void stop();
  /// Why the participant has stopped by itself; otherwise empty.
  [[nodiscard]] std::string failure() const;

  struct Receipt {
    std::string key;  ///< of the aggregate
    std::string saga_id;
    bool replayed = false;  ///< an earlier call had this idempotency key
  };
  /// Runs the command step of that name once per idempotency key, and commits. Throws CommandRefused.
  /// The saga continues the caller's `trace`.
  Receipt submit(const std::string& step, const google::protobuf::Message& command, const std::string& idempotency_key,
                 const TraceContext& trace = {});
  /// The same on this thread, inside the caller's transaction on the participant's database. The saga starts only if
  /// the caller commits. Also throws what the step or the executor throws; the transaction then stays usable.
  Receipt submit(const SqlExecutor& transaction, const std::string& step, const google::protobuf::Message& command,
                 const std::string& idempotency_key, const TraceContext& trace = {});

  struct Result {
    bool completed = false;  ///< the event has the role END_DONE
    std::unique_ptr<google::protobuf::Message> event;
  };
  /// Waits until the receipt's aggregate records the end of its saga. Empty after the timeout, during stop(), and for a
  /// command whose transaction has not committed.
  [[nodiscard]] std::optional<Result> wait(const Receipt& receipt, std::chrono::milliseconds timeout);

 private:
  /// The settings that lie within `object` are those of this participant.
  Runtime(Participant& participant, std::span<const std::byte> object,
          const std::multimap<std::string, std::string>& settings, Edge edge);
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quadrille
