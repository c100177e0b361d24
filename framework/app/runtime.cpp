#include "quadrille/runtime.hpp"

#include "app/compose.hpp"
#include "contract/declared.hpp"
#include "core/contained.hpp"
#include "core/strict_json.hpp"
#include "postgres/postgres_store.hpp"
#include "runtime/commands/saga_result.hpp"

#include <nlohmann/json.hpp>

#include <condition_variable>
#include <csignal>
#include <thread>

namespace quadrille {
namespace {

runtime::Settings library_settings(const std::string& name, std::span<const std::byte> object,
                                   const std::multimap<std::string, std::string>& values) {
  std::vector<std::string> arguments{name};
  for (const auto& [flag, value] : values) arguments.insert(arguments.end(), {"--" + flag, value});
  std::vector<char*> pointers;
  std::ranges::transform(arguments, std::back_inserter(pointers),
                         [](std::string& argument) { return argument.data(); });
  auto parsed = runtime::parse_settings(static_cast<int>(pointers.size()), pointers.data(), name,
                                        {.purpose = runtime::SettingsScope::Purpose::embedded, .participant = object});
  if (parsed.exit_code)
    throw Error(Disposition::stop, "invalid settings for participant " + name + "; standard error has the cause");
  return std::move(parsed.settings);
}

const runtime::PlannedStep& command_step(runtime::Loops& loops, const std::string& name,
                                         const google::protobuf::Message& command) {
  const auto& step = loops.engine().context().part.step(name);
  if (step.declared->start != contract::Start::command || step.declared->input != command.GetTypeName())
    throw Error(Disposition::stop,
                "step " + name + " does not take " + std::string(command.GetTypeName()) + " as a command");
  return step;
}

Runtime::Receipt to_receipt(const http::Response& response) {
  const auto body = parse_strict_json(response.body);
  if (response.status != 201 && response.status != 200)
    throw CommandRefused(response.headers.contains("Retry-After") ? Disposition::retry : Disposition::park,
                         response.status, body.value("title", "") + ": " + body.value("detail", ""));
  return {body.value("key", ""), body.value("saga_id", ""), response.headers.contains("Idempotency-Replayed")};
}

}  // namespace

struct Runtime::Impl final : app::Host {
  Impl(Participant& its_participant, std::span<const std::byte> object,
       const std::multimap<std::string, std::string>& values, Edge its_edge)
      : participant(its_participant),
        settings(library_settings(name, object, values)),
        edge(app::with_routes(its_participant, std::move(its_edge))) {}

  template <class Change>
  void update(const Change& change) {
    const std::scoped_lock lock(mutex);
    change();
    changed.notify_all();
  }

  void stop_because(const std::string& reason) override {
    log.error("stopping: " + reason);
    update([&] {
      failure = reason;
      stopping = true;
    });
  }

  [[nodiscard]] bool has_failed() override {
    const std::scoped_lock lock(mutex);
    return !failure.empty();
  }

  [[nodiscard]] bool await_stop(std::chrono::milliseconds timeout) override {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, timeout, [this] { return stopping; });
  }

  [[nodiscard]] std::shared_ptr<void> serving(runtime::Service& service) override {
    update([&] { loops = &service.loops(); });
    return {nullptr, [this](void*) {
              std::unique_lock lock(mutex);
              loops = nullptr;
              changed.wait(lock, [this] { return users == 0; });
            }};
  }

  /// The service does not stop while the result lives.
  [[nodiscard]] std::shared_ptr<runtime::Loops> use() {
    const std::scoped_lock lock(mutex);
    if (loops == nullptr)
      throw CommandRefused(Disposition::retry, 503,
                           "participant " + name + " is not running" + (failure.empty() ? "" : ": " + failure));
    ++users;
    return {loops.load(), [this](runtime::Loops*) { update([this] { --users; }); }};
  }

  Participant& participant;
  const std::string name = contract::participant_option(participant.contract()).name();
  const runtime::Settings settings;
  const Edge edge;  ///< after the settings, which routes() may read
  const telemetry::Log log{name, settings.log_level, settings.log_format};
  std::mutex mutex;
  std::condition_variable changed;
  std::atomic<runtime::Loops*> loops = nullptr;
  int users = 0;
  bool stopping = false;
  std::string failure;
  std::thread thread;
};

Runtime::Runtime(Participant& participant, const std::multimap<std::string, std::string>& settings, Edge edge)
    : Runtime(participant, {}, settings, std::move(edge)) {}

Runtime::Runtime(Participant& participant, std::span<const std::byte> object,
                 const std::multimap<std::string, std::string>& settings, Edge edge)
    : impl_(std::make_unique<Impl>(participant, object, settings, std::move(edge))) {}

Runtime::~Runtime() { stop(); }

void Runtime::start() {
  auto& self = *impl_;
  if (self.thread.joinable() && failure().empty()) return;
  stop();
  std::unique_lock lock(self.mutex);
  self.stopping = false;
  self.failure.clear();
  self.thread = std::thread([&self] {
    sigset_t signals;  // inherited by all threads of the participant
    sigemptyset(&signals);
    for (const int number : {SIGPIPE, SIGINT, SIGTERM}) sigaddset(&signals, number);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    run_contained([&] { app::serve(self.participant, self.edge, self.settings, self.log, self); },
                  [&](const std::string& reason) { self.stop_because(reason); });
  });
  self.changed.wait(lock, [&] { return self.loops != nullptr || self.stopping; });
  if (self.stopping) throw Error(Disposition::stop, self.failure);
}

void Runtime::stop() {
  impl_->update([this] { impl_->stopping = true; });
  if (impl_->thread.joinable()) impl_->thread.join();
}

std::string Runtime::failure() const {
  const std::scoped_lock lock(impl_->mutex);
  return impl_->failure;
}

Runtime::Receipt Runtime::submit(const std::string& step, const google::protobuf::Message& command,
                                 const std::string& idempotency_key, const TraceContext& trace) {
  const auto loops = impl_->use();
  return to_receipt(
      loops->commands().run(command_step(*loops, step, command), command,
                            runtime::library_request(command, idempotency_key, {trace.traceparent, trace.tracestate})));
}

Runtime::Receipt Runtime::submit(const SqlExecutor& transaction, const std::string& step,
                                 const google::protobuf::Message& command, const std::string& idempotency_key,
                                 const TraceContext& trace) {
  const auto loops = impl_->use();
  const auto nested = postgres::nested_in(transaction, impl_->settings.step_record_retention.count() > 0);
  if (nested->sql("SELECT 1 FROM quadrille.identity WHERE participant = $1", std::vector{impl_->name}).empty())
    throw Error(Disposition::stop, "the transaction is not on the database of participant " + impl_->name +
                                       "; connect to its database-url");
  return to_receipt(loops->commands().run_in(
      *nested, command_step(*loops, step, command), command,
      runtime::library_request(command, idempotency_key, {trace.traceparent, trace.tracestate})));
}

std::optional<Runtime::Result> Runtime::wait(const Receipt& receipt, std::chrono::milliseconds timeout) {
  const auto loops = impl_->use();
  const auto& context = loops->engine().context();
  auto result = runtime::await_result(context.part, context.store, receipt.key, receipt.saga_id, timeout,
                                      [this] { return impl_->loops == nullptr; });
  if (!result.end) return std::nullopt;
  return Result{result.state == "COMPLETED", std::move(result.end)};
}

}  // namespace quadrille
