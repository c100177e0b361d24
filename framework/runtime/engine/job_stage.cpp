#include "runtime/engine/job_stage.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace quadrille::runtime {

std::optional<Stage> stage_after(Stage stage, Move move) {
  using enum Stage;
  const auto leads = [stage](std::initializer_list<Stage> from, Stage to) {
    return std::ranges::count(from, stage) > 0 ? std::optional(to) : std::nullopt;
  };
  switch (move) {
    case Move::batch:
      return leads({queued, blocked}, batched);
    case Move::launch:
      return leads({queued, blocked}, launching);
    case Move::defer:
      return leads({queued, blocked}, deferring);
    case Move::record:  // a queued job may have failed or been cancelled before its run
      return leads({queued, blocked, ready, calling}, committing);
    case Move::block:
      return leads({batched, launching, committing, deferring}, blocked);
    case Move::call:
      return leads({launching, batched}, calling);
    case Move::requeue:
      return leads({batched, launching, calling, committing, deferring}, queued);
    case Move::decide:
      return leads({batched, launching, calling, committing, deferring}, ready);
    case Move::store:
      return leads({deferring}, pending);
    case Move::finish:
      return stage == pending || stage == done ? std::nullopt : std::optional(done);
  }
  return std::nullopt;
}

std::string_view name_of(Stage stage) {
  constexpr std::array names{"queued",  "blocked",    "ready",     "batched", "launching",
                             "calling", "committing", "deferring", "pending", "done"};
  return names.at(static_cast<std::size_t>(stage));
}

}  // namespace quadrille::runtime
