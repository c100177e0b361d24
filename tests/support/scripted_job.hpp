#pragma once

#include "runtime/engine/jobs/job.hpp"

namespace quadrille {

/// For jobs that a test hands to the engine by itself.
inline runtime::JobSource& test_source() {
  static struct Source final : runtime::JobSource {
    Source() : JobSource({"timers", {}, {}}) {}
    void finished(std::span<const runtime::JobPtr>) override {}
  } source;
  return source;
}

/// A job without rows of its own, so only the engine's checks apply to it.
struct ScriptedJob final : runtime::Job {
  explicit ScriptedJob(Description description, runtime::JobSource& its_source = test_source())
      : Job(its_source, std::move(description)) {}
  void request(runtime::RowRequest&) override {}
  bool admit(runtime::JobRows&) override { return !is_admitted || is_admitted(); }
  void decide(runtime::UnitOfWork& unit) const override {
    ++runs;
    if (run) run(unit);
  }
  void record(runtime::JobRows&) override {}
  void finished() override { is_finished = true; }

  /// Gives it the result of an earlier run.
  void set_decision(const StreamRest& seen, std::vector<Event> events = {}) {
    result.set_decision({{.based_on = {seen}, .events = std::move(events)}});
  }

  std::function<bool()> is_admitted;
  std::function<void(runtime::UnitOfWork&)> run;
  mutable std::atomic<int> runs = 0;
  std::atomic<bool> is_finished = false;
};

}  // namespace quadrille
