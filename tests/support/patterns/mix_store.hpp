#pragma once

#include "memory/memory_store.hpp"
#include "ports/history_store.hpp"

namespace patterns {

/// Adds to a store in memory what the one on PostgreSQL has besides: step records. The steps' own SQL runs in
/// `database`. Both arguments outlive it. Used by one thread.
class RecordingStore final : public quadrille::Store {
 public:
  RecordingStore(quadrille::memory::MemoryStore& inner, quadrille::Store& database);

  std::unique_ptr<quadrille::Transaction> begin() override;
  quadrille::TimePoint now() override { return inner_.now(); }
  quadrille::CallRecord start_call(const quadrille::CallStart& start) override { return inner_.start_call(start); }
  void ring() override { inner_.ring(); }
  bool await_ring(std::chrono::milliseconds longest) override { return inner_.await_ring(longest); }
  void maintain() override { inner_.maintain(); }

  /// What has been committed, oldest first.
  struct Committed {
    std::vector<quadrille::HistoryStore::Record> step_records;
  };
  [[nodiscard]] const Committed& committed() const { return committed_; }

 private:
  quadrille::memory::MemoryStore& inner_;
  Committed committed_;
};

}  // namespace patterns
