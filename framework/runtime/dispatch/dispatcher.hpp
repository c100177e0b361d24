#pragma once

#include "contract/topology.hpp"
#include "ports/broker.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/inbox/beginning.hpp"
#include "runtime/dispatch/catch_up.hpp"
#include "runtime/imports/importer.hpp"
#include "runtime/pending/waiting_room.hpp"

#include <atomic>
#include <thread>

namespace quadrille::runtime {

/// `lane-<n>`: the lease on a lane of one participant.
[[nodiscard]] const std::string& lane_lease(std::uint32_t lane);

/// Submits the deliveries of this instance's partitions and the pending messages to the engine. Acknowledges a
/// delivery after its commit, and extends its ack deadline until then. Destroy it after Engine::stop().
class Dispatcher final : public JobSource {
 public:
  /// `poll`: the longest wait for a delivery, and between checks for pending messages.
  Dispatcher(Engine& engine, Broker& broker, const RetryPolicy& retry, std::chrono::milliseconds poll, Layout layout,
             WaitingRoom::JobMakers makers);
  ~Dispatcher() override { waiting_room_.polled().stop(); }

  /// Goes round once; how long to wait before the next time. Nothing once it has stopped for good.
  std::optional<std::chrono::milliseconds> step();
  /// Without threads, step() leaves the messages of `timer_queue` to this. Throws what the store throws.
  void run_timers();
  /// Submits nothing more. It also stops listening, or the broker would send it the jobs that the engine cancels.
  void stop() {
    threads_.clear();
    waiting_room_.polled().stop();
    receiver_->listen({});
  }
  /// Reads the consumers of this layout from its next round on. Thread-safe.
  void follow(Layout layout) { next_layout_ = layout; }
  /// Moves BacklogMark::received_until towards the time at which a timer has fallen due. One thread calls it regularly,
  /// also without timers. Throws what the broker throws.
  void catch_up(TimePoint wanted);
  /// A pending message may be due. Thread-safe.
  void wake() { waiting_room_.polled().wake(); }
  void finished(std::span<const JobPtr> jobs) override;
  /// Why messages of an external service are not imported; empty if they are. Thread-safe.
  [[nodiscard]] std::string import_failure() const;
  [[nodiscard]] Beginning& beginning() { return beginning_; }
  [[nodiscard]] const std::vector<std::string>& abilities() const { return waiting_room_.abilities(); }

 private:
  /// Runs one round of a loop, and returns the pause as step() does.
  [[nodiscard]] std::optional<std::chrono::milliseconds> guarded(std::uint32_t& failures,
                                                                 const std::function<void()>& round);
  void repeat(const std::stop_token& stopping, const std::function<void()>& round);
  void receive();
  [[nodiscard]] bool catches_up() const { return engine_.settings().catches_up && !part_.declared().hears.empty(); }
  /// The owner of partition 0 imports.
  void run_importer(Importer& importer) {
    importer.poll(engine_.context().leases.held(lane_lease(0)).has_value(), poll_);
  }
  /// Tells older versions of the participant what this one has steps for, and learns what newer ones have.
  void follow_versions();
  /// Learns at once of a version that has started, before an event that it needs is passed over.
  void look_for_newer(const std::vector<Delivery>& deliveries);
  /// Listens to the lanes whose leases are held now.
  void follow_leases();
  /// Shows how many messages wait at the broker.
  void show_pending(const std::vector<Delivery>& deliveries);
  /// Leaves what our durables ask for. After a stream was deleted and made again, nats-server 2.9 can deliver by the
  /// numbers of the old one, and so what another participant's are for.
  void pass_over_strays(std::vector<Delivery>& deliveries);
  void submit(std::vector<Delivery> deliveries);
  /// Moves the deliveries that wait to the pending messages.
  void defer_held_up();
  /// Stores copies of the deliveries whose steps are slow, and acknowledges them, so that they hold up no other timer.
  void acknowledge_slow();
  /// Stores deliveries that were withdrawn from the engine as pending, and answers the broker.
  void defer(std::vector<JobPtr> jobs);
  void store_as_pending(std::span<const JobPtr> jobs);
  void extend_ack_deadlines();

  Engine& engine_;
  const Part& part_;
  const Clock& clock_;
  const telemetry::Log& log_;
  telemetry::Instruments& instruments_;
  const RetryPolicy& retry_;
  const std::chrono::milliseconds poll_;
  Layout layout_;
  std::atomic<Layout> next_layout_{layout_};
  Beginning beginning_;
  WaitingRoom waiting_room_;
  CatchUp catch_up_;
  std::unique_ptr<Receiver> receiver_;
  std::list<Importer> importers_;
  std::vector<Lease> lanes_;
  std::atomic<WaitingRoom::Share> share_{WaitingRoom::Share::none};
  std::atomic<bool> has_waiting_timer_ = false;
  std::map<std::string, std::map<std::string, std::uint64_t>> pending_;  ///< by context and durable, of our lanes
  std::mutex mutex_;
  std::set<JobPtr> unanswered_;
  Instant received_at_ = clock_.steady();
  Instant next_extension_{};
  Instant next_deferral_{};
  Instant next_versions_{};
  Instant next_note_{};
  std::set<std::string> contracts_seen_;  ///< of the events received
  std::uint32_t failures_ = 0;
  std::vector<std::jthread> threads_;
};

}  // namespace quadrille::runtime
