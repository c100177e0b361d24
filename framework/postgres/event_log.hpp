#pragma once

#include "ports/store.hpp"
#include "postgres/session.hpp"

#include <cstdint>
#include <utility>

namespace quadrille::postgres {

/// An event gets its position before its commit. Each writer therefore announces a lower bound as a shared advisory lock,
/// and read_all() stays below the lowest one. No reader uses transaction ids, so a database can move by dump, upgrade or
/// logical replication.
class PostgresEventLog final : public EventLog {
 public:
  explicit PostgresEventLog(Session& session) : session_(session) {}
  [[nodiscard]] std::map<StreamName, History> load_rest(std::span<const StreamRest> streams,
                                                        std::string_view shape) override;
  [[nodiscard]] std::map<StreamName, History> load_page(std::span<const StreamRest> streams,
                                                        std::string_view shape) override;
  void keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) override;
  void append(std::vector<Event> events) override;
  void prepare_append(std::span<const StreamRest> streams) override;
  void append_last(std::vector<Event> events) override;
  [[nodiscard]] bool was_erased_since(const StreamName& stream, TimePoint time) override;
  [[nodiscard]] std::vector<Place> find(std::span<const std::string> ids) override;
  [[nodiscard]] std::vector<std::pair<Position, Event>> read_all(Position after, std::size_t limit) override;
  /// What was appended so far, once.
  [[nodiscard]] std::vector<Outbox::Entry> take_recorded() { return std::exchange(recorded_, {}); }

 private:
  void note(std::vector<Event> events, const Rows& places);

  Session& session_;
  std::vector<Outbox::Entry> recorded_;
};

class PostgresOutbox final : public Outbox {
 public:
  explicit PostgresOutbox(Session& session, std::uint64_t first = 0) : session_(session), first_(first) {}
  [[nodiscard]] std::vector<Entry> oldest(std::size_t limit) override { return oldest_except({}, limit); }
  [[nodiscard]] std::vector<Entry> oldest_except(std::span<const StreamName> streams, std::size_t limit) override;
  [[nodiscard]] std::vector<Entry> oldest_after(std::uint64_t position, std::size_t limit) override {
    return PostgresOutbox(session_, position + 1).oldest(limit);
  }
  [[nodiscard]] std::vector<std::uint64_t> remove(std::span<const std::uint64_t> positions) override;
  [[nodiscard]] std::vector<std::uint64_t> gone(std::span<const std::uint64_t> positions) override;
  [[nodiscard]] Backlog backlog(std::uint64_t most) override;

 private:
  Session& session_;
  const std::uint64_t first_;  ///< Outlook::first_in_outbox
};

/// Store::remove_published.
[[nodiscard]] std::optional<std::vector<std::uint64_t>> remove_published(Pool& pool,
                                                                         std::span<const std::uint64_t> positions,
                                                                         const Lease& lease, std::string_view owner);

}  // namespace quadrille::postgres
