#include "runtime/control/state_query.hpp"

#include "core/redact.hpp"
#include "core/utf8.hpp"
#include "ports/history_store.hpp"
#include "quadrille/error.hpp"
#include "runtime/control/state_fields.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>

namespace quadrille::runtime {
namespace {

constexpr std::uint64_t max_folded_events = 50'000;

/// Moves one aggregate through the versions of its stream.
class StateCursor {
 public:
  /// Returns some of the events that follow a version, by version.
  using Read = std::function<std::map<std::uint64_t, Event>(std::uint64_t after)>;

  StateCursor(const Part& part, Read read, Snapshot start)
      : part_(part), read_(std::move(read)), start_(std::move(start)) {}

  void describe(const control::v1::StateQuery& query, const control::v1::StateQuery::Span& span,
                control::v1::StateChange& change) {
    constexpr std::uint32_t max_bytes = 64U << 10U;
    change.set_participant(part_.name());
    change.set_key(query.key());
    *change.mutable_span() = span;
    try {
      const auto before = fields_at(span.before());
      compare_states(before, fields_at(span.after()),
                     query.max_bytes() == 0 ? max_bytes : std::min(query.max_bytes(), max_bytes), change);
    } catch (const std::exception& error) {
      change.set_unavailable(bounded(error.what()));
    } catch (...) {
      change.set_unavailable("apply() or describe() threw an exception that is not a std::exception");
    }
  }

 private:
  static std::string bounded(const std::string& error) {
    return to_text(without_password(error).substr(0, StateFields::max_value_bytes));
  }

  const StateFields& fields_at(std::uint64_t version) {
    if (!aggregate_ || version < version_) restart(version);
    if (!fields_ || version != version_) {
      fields_.reset();
      if (version - first_ > max_folded_events)
        throw std::runtime_error("version " + std::to_string(version) + " is more than " +
                                 std::to_string(max_folded_events) + " events after a stored snapshot or the start");
      while (version_ < version) apply_next();
      fields_ = fields_of(*aggregate_);
    }
    if (!fields_) throw std::runtime_error("the state no longer lists its fields");
    return *fields_;
  }

  void restart(std::uint64_t version) {
    fields_.reset();
    aggregate_.reset();
    auto aggregate = part_.participant().new_aggregate();
    if (!fields_of(*aggregate))
      throw std::runtime_error("the state type of " + part_.name() +
                               " does not list its fields; add `void describe(quadrille::Fields&) const` to it");
    first_ = version_ = start_.version <= version ? start_.version : 0;
    if (version_ > 0) aggregate->restore(start_.state);
    aggregate_ = std::move(aggregate);
  }

  void apply_next() {
    const auto next = version_ + 1;
    if (next == failed_at_) throw std::runtime_error(failure_);
    if (!events_.contains(next)) events_ = read_(version_);
    const auto event = events_.find(next);
    if (event == events_.end()) throw std::runtime_error("version " + std::to_string(next) + " is missing");
    auto aggregate = std::move(aggregate_);  // it is discarded if apply() fails halfway
    try {
      for (const auto& message : part_.read(event->second.type, event->second.payload)) aggregate->apply(*message);
    } catch (const std::exception& error) {
      failed_at_ = next;
      failure_ = "applying version " + std::to_string(next) + " (" + event->second.type + ") fails: " + error.what();
      throw std::runtime_error(failure_);
    }
    aggregate_ = std::move(aggregate);
    version_ = next;
  }

  const Part& part_;
  Read read_;
  Snapshot start_;
  std::unique_ptr<Aggregate> aggregate_;
  std::uint64_t first_ = 0;  ///< the version at which folding began
  std::uint64_t version_ = 0;
  std::optional<StateFields> fields_;  ///< at version_
  std::map<std::uint64_t, Event> events_;
  std::uint64_t failed_at_ = 0;
  std::string failure_;
};

/// Only for a stream that is too long to fold, because an earlier apply() may have produced the snapshot.
Snapshot snapshot_for(const Part& part, Transaction& transaction, const control::v1::StateQuery& query) {
  if (part.snapshot_shape().empty() || query.span().empty() || query.span().rbegin()->after() <= max_folded_events)
    return {};
  const std::vector<StreamRest> stream{{part.stream_of(query.key()), 0}};
  auto histories = transaction.events().load_page(stream, part.snapshot_shape());
  return histories.empty() ? Snapshot() : std::move(histories.begin()->second.snapshot);
}

}  // namespace

control::v1::HistoryPage read_states(const Part& part, Transaction& transaction, const control::v1::StateQuery& query) {
  constexpr std::size_t max_page_bytes = 256U << 10U;
  auto* history = transaction.history();
  if (history == nullptr) throw Error(Disposition::park, "this store does not support history queries");
  if (!is_text(query.key())) throw Error(Disposition::park, "the key is not text");
  StateCursor cursor(
      part, [&](std::uint64_t after) { return history->stream_events(part.stream_of(query.key()), after); },
      snapshot_for(part, transaction, query));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  control::v1::HistoryPage page;
  std::size_t bytes = 0;
  for (const auto& span : query.span()) {
    auto& change = *page.add_state();
    cursor.describe(query, span, change);
    bytes += change.ByteSizeLong();
    if (bytes > max_page_bytes || std::chrono::steady_clock::now() > deadline) break;
  }
  return page;
}

control::v1::HistoryPage read_states(const Part& part, std::span<const Event> events,
                                     const control::v1::StateQuery& query) {
  std::map<std::uint64_t, Event> stream;
  const auto name = part.stream_of(query.key());
  for (const auto& event : events)
    if (event.stream == name) stream.emplace(event.version, event);
  StateCursor cursor(part, [&](std::uint64_t) { return stream; }, {});
  control::v1::HistoryPage page;
  for (const auto& span : query.span()) cursor.describe(query, span, *page.add_state());
  return page;
}

}  // namespace quadrille::runtime
