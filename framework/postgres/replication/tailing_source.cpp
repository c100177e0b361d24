#include "postgres/replication/tailing_source.hpp"

#include "core/backoff.hpp"
#include "postgres/array_text.hpp"
#include "postgres/connection.hpp"
#include "postgres/replication/slot.hpp"
#include "postgres/replication/tail.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <thread>
#include <utility>

namespace quadrille::postgres {
namespace {

using Clock = std::chrono::steady_clock;
using Positions = std::vector<std::uint64_t>;

constexpr const char* find_visible = "SELECT position FROM quadrille.events WHERE position = ANY ($1::bigint[])";

/// Two ways to the same entries. It polls until the log is being read *and* everything older has been found in the
/// outbox and settled; then it goes by the log. What polling has published stands in the log too, up to where the log
/// ended when polling did: up to there, what has left the outbox is passed over.
class TailingSource final : public OutboxSource {
 public:
  TailingSource(Store& store, const PostgresSettings& database, TailingSettings settings)
      : store_(store), settings_(std::move(settings)), slot_(store), database_(database) {}

  void on_more(std::function<void()> more) override { more_ = std::move(more); }

  [[nodiscard]] std::vector<Outbox::Entry> take(std::size_t limit) override {
    if (!tail_) {
      const auto end_of_log = slot_.end_of_log();
      auto entries = poll(limit, no_session);
      // What an outage has left stands in the log too. Nobody has to read it a second time, nor meanwhile.
      if (Outbox::is_full(entries, limit)) return entries;
      tail_.emplace(slot_, Tail::Settings{[database = database_] { return connection_string(database); }, end_of_log, {}, settings_.warn, settings_.info}, more_);
    }
    tail_->start();
    watch_lag();
    const auto session = tail_->session();  // looked at before the outbox: what commits later is in its log
    if (session == 0 || session != session_) {
      const bool caught_up = session != 0 && session == polled_in_ && outstanding_.empty();
      if (!caught_up) {
        auto entries = poll(limit, session);
        if (!entries.empty() || session == 0) return entries;
      }
      published_before_ = slot_.end_of_log();
      session_ = session;
    }
    return from_log(limit);
  }

  void settle(std::span<const std::uint64_t> positions) override {
    for (const auto position : positions) outstanding_.erase(position);
    if (tail_) tail_->settle(positions, session_ != 0);
  }

  void release() override {
    tail_.reset();
    session_ = 0;
    polled_in_ = 0;
    outstanding_.clear();
    seen_.clear();
  }

  [[nodiscard]] std::optional<std::uint64_t> lag_bytes() override { return slot_.lag_bytes(settings_.report_lost); }

 private:
  static constexpr std::uint64_t no_session = 0;
  static constexpr Backoff between_looks{std::chrono::milliseconds(1), std::chrono::milliseconds(100)};

  std::vector<Outbox::Entry> poll(std::size_t limit, std::uint64_t session) {
    auto entries = store_.begin()->outbox().oldest(limit);
    outstanding_.clear();
    for (const auto& entry : entries) outstanding_.insert(entry.position);
    // Less than was asked for is everything there is; with these settled, the rest comes from the log.
    polled_in_ = Outbox::is_full(entries, limit) ? 0 : session;
    return entries;
  }

  std::vector<Outbox::Entry> from_log(std::size_t limit) {
    if (auto left = left_over(limit); !left.empty()) {
      more_();  // the log has not been looked at
      return left;
    }
    if (unseen_ > 0) std::this_thread::sleep_for(between_looks.delay(unseen_));
    auto logged = tail_->oldest(session_, limit);
    if (logged.empty()) return {};
    std::set<std::uint64_t> known;
    if (logged.front().commit < published_before_) known = pass_over_published(logged);
    const auto visible = visible_of(logged);
    unseen_ = visible.empty() ? unseen_ + 1 : 0;
    std::vector<Outbox::Entry> entries;
    for (auto& each : logged)
      if (visible.contains(each.entry.position) && !known.contains(each.entry.position))
        entries.push_back(std::move(each.entry));
    if (entries.size() < logged.size()) more_();  // to whoever asked it looks like all there is: there may be more
    return entries;
  }

  /// The log has a commit before others see it: as long as it waits for a standby (synchronous_standby_names), which
  /// may take over without it.
  std::set<std::uint64_t> visible_of(const std::vector<LogQueue::Logged>& logged) {
    ArrayText positions;
    for (const auto& each : logged) positions.add(static_cast<std::int64_t>(each.entry.position));
    std::set<std::uint64_t> visible;
    for (const auto& row : store_.begin()->sql(find_visible, std::vector{positions.str()}))
      visible.insert(std::stoull(row.at(0).value()));
    return visible;
  }

  std::set<std::uint64_t> pass_over_published(const std::vector<LogQueue::Logged>& logged) {
    Positions old;
    for (const auto& each : logged)
      if (each.commit < published_before_) old.push_back(each.entry.position);
    const auto known = store_.begin()->outbox().gone(old);
    tail_->settle(known);
    return {known.begin(), known.end()};
  }

  /// Nothing stays in the outbox from one sweep to the next but what the log never shows, or showed while nobody saw it
  /// yet: a relay may have ended between a publication and its removal, or somebody may have moved the slot by hand.
  std::vector<Outbox::Entry> left_over(std::size_t limit) {
    if (Clock::now() - swept_at_ < settings_.between_sweeps) return {};
    swept_at_ = Clock::now();
    std::vector<Outbox::Entry> stale;
    std::set<std::uint64_t> seen;
    for (auto& entry : store_.begin()->outbox().oldest(limit)) {
      seen.insert(entry.position);
      if (seen_.contains(entry.position)) stale.push_back(std::move(entry));
    }
    seen_ = std::move(seen);
    return stale;
  }

  void watch_lag() {
    if (Clock::now() - lag_checked_at_ < settings_.between_lag_checks) return;
    lag_checked_at_ = Clock::now();
    const auto lag = lag_bytes();
    if (lag && *lag > settings_.lag_limit)
      settings_.warn("the relay is " + std::to_string(*lag >> 20U) +
                     " MiB behind the write-ahead log; beyond max_slot_wal_keep_size, PostgreSQL invalidates the "
                     "replication slot");
  }

  Store& store_;
  const TailingSettings settings_;
  Slot slot_;
  const PostgresSettings database_;
  std::function<void()> more_ = [] {};
  std::optional<Tail> tail_;
  std::uint64_t session_ = 0;            ///< of the tail, that is gone by; 0: polling
  std::uint64_t polled_in_ = 0;          ///< the session in which a poll last found everything
  std::set<std::uint64_t> outstanding_;  ///< of that poll, not settled yet
  std::uint32_t unseen_ = 0;             ///< looks in a row that met only commits which nobody sees yet
  Lsn published_before_ = 0;             ///< commits before it may have been published by a poll
  std::set<std::uint64_t> seen_;         ///< by the last sweep
  Clock::time_point swept_at_{};
  Clock::time_point lag_checked_at_{};
};

}  // namespace

std::unique_ptr<OutboxSource> tail(Store& store, const PostgresSettings& database, TailingSettings settings) {
  for (const auto& warning : Slot(store).check(connection_string(database))) settings.warn(warning);
  return std::make_unique<TailingSource>(store, database, std::move(settings));
}

std::optional<std::uint64_t> slot_lag_bytes(Store& store, const std::function<void(bool)>& report_lost) {
  return Slot(store).lag_bytes(report_lost);
}

std::string forgotten_slot(Store& store) {
  const auto lag = slot_lag_bytes(store, [](bool) {});
  if (!lag) return {};
  return "this relay polls, but a replication slot for log tailing exists and retains " + std::to_string(*lag >> 20U) +
         " MiB of write-ahead log; if it is not needed any more: quadrille migrate --drop-log-tailing";
}

}  // namespace quadrille::postgres
