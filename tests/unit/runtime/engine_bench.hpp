#pragma once

#include "core/envelope.hpp"
#include "core/short_name.hpp"
#include "core/subject.hpp"
#include "core/uuid.hpp"
#include "kiosk/kiosk.steps.hpp"
#include "memory/memory_store.hpp"
#include "quadrille/spdlog.hpp"
#include "runtime/inbox/delivery_job.hpp"
#include "support/scripted_job.hpp"
#include "unit/runtime/scripted_sql.hpp"

#include <gmock/gmock.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>

namespace quadrille::scripted {

using namespace std::chrono_literals;

/// Charges as a test says. Its event Opened was once called Begun.
template <class Base = kiosk::steps::Kiosk>
struct Kiosk final : Base {
  kiosk::Opened open(const kiosk::OpenSale&, Step& step) override {
    if (on_open) on_open(step);
    return {};
  }
  typename Base::ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
    charged.push_back(sale.id());
    if (on_charge && !on_charge(step)) return kiosk::Declined{};
    return kiosk::Charged{};
  }
  typename Base::ShipResult ship(const kiosk::Charged&, Step&) override { return kiosk::Shipped{}; }
  kiosk::Refunded refund(const kiosk::SoldOut&, Step&) override { return {}; }
  kiosk::Mailed mail(const kiosk::Shipped&, Step&) override { return {}; }
  kiosk::Returned take_back(const kiosk::ReturnItem&, Step&) override { return {}; }
  void upcasters(Upcasters& all) const override { all.renamed<kiosk::Opened>("kiosk.Begun"); }

  std::function<void(Step&)> on_open;
  std::function<bool(Step&)> on_charge;
  Texts charged;
};

/// An engine without any source of jobs, on a store with scripted SQL. Time stands still, also for its threads.
class EngineBench : public ::testing::Test, public runtime::Stopper {
 protected:
  using Job = std::shared_ptr<ScriptedJob>;

  EngineBench() {
    log_to(std::make_shared<spdlog::logger>("", lines_));
    leases_.step();
  }
  ~EngineBench() override { log_to(nullptr); }
  void stop_because(const std::string& reason) override { log_.error("stops: " + reason); }

  /// It starts with `settings_` at the first use.
  runtime::Engine& engine() {
    if (!engine_)
      engine_ = std::make_unique<runtime::Engine>(
          runtime::Engine::Context{*part_, store_, leases_, clock_, log_, instruments_, *this, [](const auto&) {}},
          settings_);
    return *engine_;
  }
  void run(std::vector<runtime::JobPtr> jobs) {
    engine().submit(std::move(jobs));
    engine().drain();
  }
  void pass(std::chrono::milliseconds time) {
    clock_.passed += time.count();
    if (engine_) engine_->drain();
  }
  void commit(const std::function<void(Transaction&)>& write) {
    const auto transaction = memory_.begin();
    write(*transaction);
    transaction->commit();
  }

  static Job job(const std::string& key, runtime::JobSource& source = test_source()) {
    return std::make_shared<ScriptedJob>(
        runtime::Job::Description{.id = "job-" + key, .key = key, .steps = {"Charge"}, .log = {.saga = "saga-" + key}},
        source);
  }
  /// Callers wait for its jobs.
  static runtime::JobSource& commands() {
    static struct Source final : runtime::JobSource {
      Source() : JobSource({"commands", {}, {}, false}) {}
      void finished(std::span<const runtime::JobPtr>) override {}
    } source;
    return source;
  }
  /// Its id is `STREAM@VERSION`.
  Event opened(const std::string& sale, std::uint64_t version = 1, const std::string& stream = "") {
    kiosk::Opened content;
    content.set_id(sale);
    Event event;
    event.stream = part_->stream_of(stream.empty() ? sale : stream);
    event.version = version;
    event.id = event.stream.key + "@" + std::to_string(version);
    event.type = "kiosk.Opened";
    event.source = "kiosk";
    event.subject = event_subject(event.stream.key, "kiosk", event.stream.category, "Opened");
    event.saga_id = "saga-" + sale;
    event.recorded_at = clock_.now();
    event.payload = content.SerializeAsString();
    return event;
  }
  std::shared_ptr<runtime::DeliveryJob> delivery(const Message& message,
                                                 runtime::MessageJob::Past past = runtime::MessageJob::Past::harmless) {
    return std::make_shared<runtime::DeliveryJob>(test_source(), engine(), retry_,
                                                  Delivery{.message = message, .sequence = 7},
                                                  runtime::MessageJob::read(engine(), message, past), "lane-0");
  }
  std::shared_ptr<runtime::DeliveryJob> delivery(const Event& event) { return delivery(to_message(event)); }

  /// Its step is still being tried.
  CallRecord open_call(const std::string& step, const std::string& sale,
                       CallStatus::State state = CallStatus::State::unknown) {
    return {.saga_id = "saga-" + sale,
            .name = "key-" + sale,
            .identity = "key-" + sale,
            .step = step,
            .aggregate = sale,
            .job = "another job",
            .status = {state, CallStatus::Source::function},
            .started_at = clock_.now(),
            .expires_at = clock_.now() + 1h};
  }
  void store(const CallRecord& call) {
    commit([&](Transaction& other) { other.calls().put(std::span(&call, 1)); });
  }
  void store(const WaitingMessage& row) {
    commit([&](Transaction& other) { other.pending().put_waiting("kiosk", std::span(&row, 1)); });
  }
  WaitingMessage pending(const std::string& id) {
    return memory_.begin()->pending().find_waiting("kiosk", id).value_or(WaitingMessage());
  }
  KeyLocks::Attempt attempt(const std::string& key) {
    return memory_.begin()->key_locks().lock(Texts{key}).attempts[key];
  }
  /// The names of all events so far.
  Texts recorded() {
    Texts names;
    for (const auto& [position, event] : memory_.begin()->events().read_all({}, 1'000))
      names.push_back(short_name(event.type));
    return names;
  }
  static std::string reason_of(const runtime::JobPtr& job) {
    return job->result.failure() == nullptr ? "" : job->result.failure()->reason;
  }
  /// The number of lines that contain the text, from the level info on.
  std::ptrdiff_t logged(const std::string& text) { return lines_->count(text); }
  /// The value of the first series whose name and labels contain the text.
  double metric(const std::string& text) {
    std::istringstream lines(instruments_.metrics.text());
    for (std::string line; std::getline(lines, line);)
      if (!line.starts_with('#') && line.find(text) != std::string::npos)
        return std::stod(line.substr(line.rfind(' ')));
    return 0;
  }

  struct StillClock final : Clock {
    [[nodiscard]] TimePoint now() const override { return TimePoint(std::chrono::days(20'000) + elapsed()); }
    [[nodiscard]] runtime::Instant steady() const override { return runtime::Instant(1h + elapsed()); }
    [[nodiscard]] std::chrono::milliseconds elapsed() const { return std::chrono::milliseconds(passed); }
    std::atomic<std::int64_t> passed = 0;
  };
  struct Lines final : spdlog::sinks::base_sink<std::mutex> {
    void sink_it_(const spdlog::details::log_msg& line) override {
      all.emplace_back(line.payload.data(), line.payload.size());
    }
    void flush_() override {}
    std::ptrdiff_t count(const std::string& text) {
      const std::scoped_lock lock(mutex_);
      return std::ranges::count_if(all, [&](const auto& line) { return line.find(text) != std::string::npos; });
    }
    Texts all;
  };

  StillClock clock_;
  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();
  telemetry::Log log_{"kiosk", telemetry::Level::debug, telemetry::Format::text};
  telemetry::Instruments instruments_{"kiosk"};
  Kiosk<> kiosk_;
  std::unique_ptr<runtime::Part> part_ = std::make_unique<runtime::Part>(kiosk_);
  memory::MemoryStore memory_{clock_};
  SqlStore store_{memory_};
  runtime::LeaseKeeper leases_{store_, log_, "me", {"relay"}, 1000h, nullptr, {"lane-0"}, runtime::Drive::steps,
                               clock_};
  runtime::RetryPolicy retry_;
  runtime::Engine::Settings settings_{.drive = runtime::Drive::steps};
  std::unique_ptr<runtime::Engine> engine_;
};

}  // namespace quadrille::scripted
