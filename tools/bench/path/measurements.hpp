#pragma once

#include "path/figures.hpp"
#include "path/saga_load.hpp"
#include "path/stand.hpp"

#include <chrono>

/// One measurement a function, one file each; all write into the figures. Those named raw.* are the limits.
namespace quadrille::bench {

/// PostgreSQL alone: 100 steps in a transaction, as four statements, over our tables and over bare ones.
void measure_postgres(Stand& stand, Figures& figures, const Extent& extent);
/// JetStream alone, with nats.c: asynchronous publish, pull with acknowledgements.
void measure_jetstream(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent);
/// Whole sagas at the highest rate, with the memory of the participants.
void measure_sagas(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent);
/// Latencies at a tenth of the highest rate that was measured.
void measure_latency(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent);
/// What an outage of the broker leaves in an outbox, and one of the participants in the stream: how fast, in how much
/// memory.
void measure_outage(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent);
/// The same sagas with several instances of each participant.
void measure_instances(Stand& stand, SagaLoad& load, Figures& figures, const Extent& extent);
/// Sagas at 80 per cent of the highest rate for that long, then at twice that rate for a while, line by line. False
/// where something was lost or doubled, or where memory, open files or an outbox grew with the time.
[[nodiscard]] bool soak(Stand& stand, SagaLoad& load, std::chrono::seconds length);

/// `polling` or `tailing`.
[[nodiscard]] inline std::string relay_name(const Stand& stand) { return stand.log_tailing() ? "tailing" : "polling"; }

}  // namespace quadrille::bench
