#pragma once

#include "core/clock.hpp"
#include "core/recent.hpp"
#include "quadrille/participant.hpp"
#include "runtime/steps/saga_facts.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace quadrille::runtime {

/// An aggregate with the events up to a version in it.
struct Folded {
  std::unique_ptr<Aggregate> aggregate;
  std::uint64_t version = 0;
  std::uint64_t stored = 0;                        ///< the version of its newest snapshot; 0: there is none
  std::uint64_t restored = 0;                      ///< the version of the snapshot that it was read from
  std::map<std::string, std::uint64_t> commanded;  ///< versions of its streams of commands, by category
  TimePoint loaded_at{};                           ///< when it was read from the beginning or from a snapshot
  SagaFacts facts{};
};

/// Erasure and retention change stored events, so an aggregate in memory is read anew after this time.
inline constexpr std::chrono::seconds aggregate_lifetime{5};

/// Aggregates as commits have left them, by key, so that only what came after has to be read. Whoever works with one
/// takes it out, and puts it back once it has committed.
using KnownAggregates = Recent<std::string, Folded>;

}  // namespace quadrille::runtime
