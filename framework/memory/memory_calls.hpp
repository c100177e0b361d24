#pragma once

#include "memory/tables.hpp"

#include <algorithm>

namespace quadrille::memory {

class MemoryCalls final : public Calls {
 public:
  MemoryCalls(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}

  [[nodiscard]] CallRecord start(const CallRecord& record, bool may_repeat) override {
    using Status = CallRecord::Status;
    auto next = record;
    for (const auto& old : of_saga(record.saga_id, record.step, "")) {
      if (old.name != record.name || old.pending || old.handed_over) continue;
      if (old.status == Status::answered || old.status == Status::unknown) next.status = Status::unknown;
      if (old.status != Status::confirmed) continue;
      next.status = old.status;
      next.answer = old.answer;
    }
    return upsert(next, [&](const CallRecord& old) {
      const bool is_another = old.status == Status::dismissed && !old.request.empty() && old.request != record.request;
      return (old.job != record.job || may_repeat) && !is_another;
    });
  }
  void put(std::span<const CallRecord> records) override {
    for (const auto& record : records) upsert(record, [&](const CallRecord&) { return !record.pending; });
  }
  [[nodiscard]] std::vector<CallRecord> of_jobs(std::span<const std::string> aggregates,
                                                std::span<const std::string> commands) override {
    return select([&](const CallRecord& call) {
      return (call.pending && std::ranges::count(aggregates, call.aggregate) > 0) ||
             (!call.command_hash.empty() && std::ranges::count(commands, call.job) > 0 &&
              (call.pending || call.started_at > now_ - command_retention));
    });
  }
  [[nodiscard]] std::vector<CallRecord> of_saga(const std::string& saga_id, const std::string& step,
                                                const std::string& aggregate) override {
    return select([&](const CallRecord& call) {
      return call.saga_id == saga_id && (step.empty() || call.step == step) &&
             (aggregate.empty() || call.aggregate == aggregate);
    });
  }
  [[nodiscard]] std::vector<CallRecord> unknown(TimePoint overdue, std::size_t limit) override {
    auto found = select([&](const CallRecord& call) {
      using Status = CallRecord::Status;
      const bool orphaned =
          (call.status == Status::answered || call.status == Status::confirmed ||
           (call.status == Status::failed && call.rejections > 0)) &&
          call.pending && !tables_.deadlines->contains(call.job) &&
          std::ranges::none_of(*tables_.waiting, [&](auto& row) { return row.first.second == call.job; });
      return !call.handed_over && (call.status == Status::unknown ||
                                   ((call.status == Status::started || orphaned) && call.started_at < overdue));
    });
    found.resize(std::min(found.size(), limit));
    return found;
  }
  void shorten(std::span<const std::string> saga_ids, TimePoint expires_at) override {
    for (auto& row : tables_.calls.change())
      if (!row->pending && row->expires_at > expires_at && std::ranges::count(saga_ids, row->saga_id) > 0)
        row.change().expires_at = expires_at;
  }

  /// Erases the requests and answers that have expired.
  void expire() {
    for (auto& row : tables_.calls.change()) {
      if (row->expires_at >= now_ || (row->is_unknown() && !row->handed_over)) continue;
      auto& call = row.change();
      call.request = call.command = "";
      call.answer.reset();
      call.expires_at = TimePoint::max();
    }
  }

 private:
  template <class Replaces>
  const CallRecord& upsert(const CallRecord& record, const Replaces& replaces_concluded) {
    auto& rows = tables_.calls.change();
    const auto row = std::ranges::find_if(
        rows, [&](const auto& other) { return other->saga_id == record.saga_id && other->name == record.name; });
    if (row == rows.end()) return rows.emplace_back().change() = record;
    const auto& old = **row;
    return old.identity == record.identity && (old.pending || replaces_concluded(old)) ? row->change() = record : old;
  }
  template <class Matches>
  [[nodiscard]] std::vector<CallRecord> select(const Matches& matches) const {
    std::vector<CallRecord> found;
    for (const auto& row : *tables_.calls)
      if (matches(*row)) found.push_back(*row);
    return found;
  }

  Tables& tables_;
  TimePoint now_;
};

}  // namespace quadrille::memory
