#pragma once

#include "ports/store.hpp"
#include "postgres/session.hpp"

#include <condition_variable>
#include <exception>
#include <list>
#include <mutex>

namespace quadrille::postgres {

class PostgresCalls final : public Calls {
 public:
  explicit PostgresCalls(Session& session) : session_(session) {}
  [[nodiscard]] CallRecord start(const CallRecord& record, bool reopens) override;
  void put(std::span<const CallRecord> records) override;
  [[nodiscard]] std::vector<CallRecord> of_jobs(std::span<const std::string> aggregates,
                                                std::span<const std::string> commands) override;
  [[nodiscard]] std::vector<CallRecord> of_saga(const std::string& saga_id, const std::string& step,
                                                const std::string& aggregate) override;
  [[nodiscard]] std::vector<CallRecord> unknown(TimePoint overdue, std::size_t limit) override;
  [[nodiscard]] std::string saga_of(const std::string& key) override;
  void shorten(std::span<const std::string> saga_ids, TimePoint expires_at) override;

 private:
  Session& session_;
};

/// Commits the starts of concurrent calls together, on one connection. Thread-safe.
class CallStarter {
 public:
  explicit CallStarter(Pool& pool) : pool_(pool) {}
  [[nodiscard]] CallRecord start(const CallStart& start);
  /// While a result lives, the starts use one connection that is always in a transaction. Steps that hold all other
  /// server connections of a pooler would otherwise wait for each other.
  [[nodiscard]] std::shared_ptr<void> keep_connection();

 private:
  struct Request {
    const CallStart& start;
    CallRecord stored{};
    std::exception_ptr error = nullptr;
    bool done = false;
    std::condition_variable wake{};
  };
  [[nodiscard]] std::vector<Request*> take_group();
  void commit(std::span<Request* const> group);

  Pool& pool_;
  std::mutex mutex_;
  std::list<Request*> queue_;
  bool committing_ = false;
  std::mutex connection_mutex_;
  std::weak_ptr<std::unique_ptr<Session>> kept_;  ///< empty inside after an error
};

}  // namespace quadrille::postgres
