#include "path/measurements.hpp"
#include "path/watch.hpp"

#include <algorithm>
#include <stdexcept>
#include <thread>

namespace quadrille::bench {
namespace {

/// The broker was away: events have piled up in an outbox, and a relay that has just started finds them.
void drain_after(Stand& stand, SagaLoad& load, Figures& figures, std::size_t events) {
  constexpr std::size_t in_one_transaction = 100'000;
  for (std::size_t recorded = 0; recorded < events; recorded += in_one_transaction)
    load.record(std::min(in_one_transaction, events - recorded));
  const telemetry::Stopwatch watch;
  stand.system().start("opener", 0);
  double at_a_tenth = 0;
  for (std::size_t pending = events; pending > 0; pending = load.pending()) {
    if (at_a_tenth == 0 && pending <= events * 9 / 10) at_a_tenth = stand.memory("opener").peak_megabytes;
    if (watch.seconds() > 600) throw std::runtime_error("the outbox did not drain in time");
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  const auto name = relay_name(stand);
  figures.add({"backlog_" + name, std::to_string(events) + " events left by an outage, drained by " + name,
               static_cast<double>(events) / watch.seconds(), "msg/s", "raw.publish_events"});
  figures.add({"backlog_memory_tenth_" + name, "  peak memory, first 10 % published", at_a_tenth, "MB"});
  figures.add({"backlog_memory_" + name, "  peak memory, all published", stand.memory("opener").peak_megabytes, "MB",
               "backlog_memory_tenth_" + name, "<= 1.2"});
}

/// The participants were away: sagas have begun meanwhile.
void catch_up(Stand& stand, SagaLoad& load, Figures& figures, std::size_t sagas) {
  const Watch ends(stand.system().nats_url("opener"), "evt.*.third.>");
  load.publish(sagas);
  const telemetry::Stopwatch watch;
  stand.start_participants();
  ends.await(sagas);
  const auto name = relay_name(stand);
  figures.add({"catch_up_" + name, "catch-up after a full outage, " + name,
               3.0 * static_cast<double>(sagas) / watch.seconds(), "steps/s", "sagas_" + name, ">= 0.80"});
}

}  // namespace

void measure_outage(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent) {
  drain_after(stand, load, figures, extent.backlog);
  stand.stop_participants();
  stand.empty_stream();
  catch_up(stand, load, figures, extent.backlog / 5);
  stand.stop_participants();
}

}  // namespace quadrille::bench
