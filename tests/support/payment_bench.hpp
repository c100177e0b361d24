#pragma once

#include "core/envelope.hpp"
#include "core/short_name.hpp"
#include "core/subject.hpp"
#include "core/uuid.hpp"
#include "local_servers/embedded/probe.hpp"
#include "memory/memory_broker.hpp"
#include "memory/memory_store.hpp"
#include "payment/payment.hpp"
#include "quadrille/error.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "shop/payment/v1/payment.steps.hpp"
#include "support/eventually.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace quadrille {

/// A participant with the contract of payment whose steps do what a test says.
class ScriptedPayment final : public ::shop::payment::v1::steps::PaymentWith<::shop::payment::Payment> {
 public:
  using State = ::shop::payment::Payment;

  ::shop::payment::v1::AuthorizeOutcome authorize(const ::shop::order::v1::OrderPlaced& placed, Step& step,
                                                  const State& state) override {
    ++calls;
    if (before) before(placed.order_id());
    if (effects) effects(step);
    if (state.stage != ::shop::payment::Stage::none) return step.already_recorded();
    ::shop::payment::v1::AuthorizeOutcome outcome;
    if (say_nothing) return outcome;
    if (wrong_key) outcome.mutable_authorized()->set_order_id("somebody else's");
    outcome.mutable_authorized()->set_item(std::string(item_bytes, 'x'));
    return outcome;
  }
  ::shop::payment::v1::LapseOutcome lapse(const v1::Timer&, Step&) override {
    ++lapses;
    if (before) before("lapse");
    ::shop::payment::v1::LapseOutcome outcome;
    if (lapse_for_good)
      outcome.mutable_lapsed();
    else
      outcome.mutable_settled();
    return outcome;
  }
  ::shop::payment::v1::VoidOutcome void_(const ::shop::inventory::v1::StockRefused& refused, Step& step,
                                         const State& state) override {
    ++calls;
    if (before) before(refused.order_id());
    if (effects) effects(step);
    if (state.stage == ::shop::payment::Stage::voided) return step.already_recorded();
    ::shop::payment::v1::VoidOutcome outcome;
    outcome.mutable_voided();
    return outcome;
  }
  ::shop::payment::v1::CaptureOutcome capture(const ::shop::inventory::v1::StockReserved&, Step& step,
                                              const State& state) override {
    if (state.stage != ::shop::payment::Stage::authorized) throw NotYet("nothing is authorized");
    if (state.stage == ::shop::payment::Stage::captured) return step.already_recorded();
    ::shop::payment::v1::CaptureOutcome outcome;
    outcome.mutable_captured();
    return outcome;
  }

  std::function<void(const std::string& key)> before;  ///< may throw
  std::function<void(Step&)> effects;                  ///< of Authorize and Void
  std::size_t item_bytes = 1;
  bool say_nothing = false;
  bool lapse_for_good = false;
  bool wrong_key = false;
  std::atomic<int> calls{0};
  std::atomic<int> lapses{0};
};

/// The machine's, on which a test can let time pass.
struct BenchClock final : Clock {
  [[nodiscard]] TimePoint now() const override { return system_clock().now(); }
  [[nodiscard]] std::chrono::steady_clock::time_point steady() const override {
    return Clock::steady() + std::chrono::milliseconds(passed);
  }
  std::atomic<int> passed{0};  ///< milliseconds
};

/// One running instance of the scripted participant on ports in memory.
class PaymentBench : public ::testing::Test, public runtime::Stopper {
 protected:
  PaymentBench() : clock_(machine_clock_) {}
  explicit PaymentBench(const Clock& clock) : clock_(clock), broker_(clock) {}

  void start() {
    service_ = std::make_unique<runtime::Service>(part(), edge_, store_, source_, broker_, clock_, log_, instruments_,
                                                  *this, settings_);
  }
  void stop() { service_.reset(); }
  runtime::Service& service() { return *service_; }
  void TearDown() override { stop(); }
  void stop_because(const std::string& reason) override { stopped_because_ = reason; }

  runtime::Part& part() {
    if (!part_) part_ = std::make_unique<runtime::Part>(payment_, settings_.timeouts);
    return *part_;
  }

  /// An event of somebody else about order `key`.
  template <class Type>
  Event event(Type content, const std::string& context, const std::string& aggregate, const std::string& key,
              std::uint64_t version) {
    content.set_order_id(key);
    Event result;
    result.id = new_uuid();
    result.type = content.GetTypeName();
    result.source = context;
    result.subject = event_subject(key, context, aggregate, content.GetDescriptor()->name());
    result.stream = {aggregate, key};
    result.version = version;
    result.saga_id = "saga-" + key;
    result.hops = 1;
    result.recorded_at = clock_.now();
    result.payload = content.SerializeAsString();
    return result;
  }
  Event placed(const std::string& key, std::uint64_t version = 1) {
    return event(::shop::order::v1::OrderPlaced(), "order", "order", key, version);
  }
  Event confirmed(const std::string& key, std::uint64_t version) {
    return event(::shop::order::v1::OrderConfirmed(), "order", "order", key, version);
  }
  Event refused(const std::string& key, std::uint64_t version = 1) {
    return event(::shop::inventory::v1::StockRefused(), "inventory", "reservation", key, version);
  }

  /// A newer version of payment runs as well, which has steps for events of these types. Before start().
  void note_newer_with_steps_for(const std::vector<std::string>& types) {
    const auto transaction = store_.begin();
    transaction->deployments().note_version("payment", part().fingerprint(), part().heard_types());
    transaction->deployments().note_version("payment", "newer", types);
    transaction->commit();
  }

  /// Every commit fails while `commits_fail_` is set: the next one alone may be a lease renewal. Before start().
  void allow_failing_commits() {
    store_.on_moment([this](memory::MemoryStore::Moment moment) {
      if (commits_fail_ && moment == memory::MemoryStore::Moment::before_commit)
        throw Error(Disposition::retry, "commit failed");
    });
  }

  void publish(const Event& event) { publish(to_message(event)); }
  void publish(const Message& message) {
    for (const auto answer : broker_.publish(std::span(&message, 1))) ASSERT_EQ(answer, Published::stored);
  }

  void publish_whatever_it_answers(const Event& event) {
    const auto message = to_message(event);
    static_cast<void>(broker_.publish(std::span(&message, 1)));
  }
  std::size_t outbox() {
    const auto transaction = store_.begin();
    return transaction->outbox().oldest(1'000).size();
  }

  std::vector<Event> events_of(const std::string& key) {
    const StreamName stream{"payment", key};
    return store_.begin()->events().load(std::span(&stream, 1))[stream];
  }
  /// Names of the events recorded for an order so far.
  std::vector<std::string> recorded(const std::string& key) {
    std::vector<std::string> names;
    for (const auto& found : events_of(key)) names.push_back(short_name(found.type));
    return names;
  }
  std::uint32_t attempt_of(const std::string& key) { return events_of(key).back().attempt; }
  std::uint64_t applied(const StreamName& stream) {
    const auto transaction = store_.begin();
    const auto versions = transaction->versions().applied("payment", std::span(&stream, 1));
    return versions.contains(stream) ? versions.at(stream) : 0;
  }
  /// What waits, by message id: looked at far in the future, where everything but what is parked is due.
  bool waits(const StreamName& stream) {
    const auto transaction = store_.begin();
    return transaction->pending().waiting_streams("payment", std::span(&stream, 1)).contains(stream);
  }

  using Names = std::vector<std::string>;
  ScriptedPayment payment_;
  BenchClock machine_clock_;
  const Clock& clock_;
  std::atomic<bool> commits_fail_{false};
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  memory::MemoryBroker broker_;
  telemetry::Log log_{"payment", telemetry::Level::error, telemetry::Format::text};
  telemetry::Instruments instruments_{"payment"};
  Edge edge_;
  runtime::Settings settings_ = [] {
    runtime::Settings settings;
    settings.instance = "bench";
    settings.first_retry = std::chrono::milliseconds(5);
    settings.max_attempts = 3;
    return settings;
  }();
  std::optional<std::string> stopped_because_;

 private:
  std::unique_ptr<runtime::Part> part_;
  std::unique_ptr<runtime::Service> service_;
};

}  // namespace quadrille
