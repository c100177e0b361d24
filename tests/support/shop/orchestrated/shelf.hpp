#pragma once

#include "orchestrated/shelf/v1/shelf.steps.hpp"

#include <string>

namespace orchestrated::shelf {

enum class Stage { none, reserved, refused, dispatched, released };

/// What is set aside for one order, folded from its own events.
struct Pick {
  Stage stage = Stage::none;
  std::string item;

  void apply(const v1::StockReserved& event) {
    stage = Stage::reserved;
    item = event.item();
  }
  void apply(const v1::StockRefused&) { stage = Stage::refused; }
  void apply(const v1::StockReleased&) { stage = Stage::released; }
  void apply(const v1::StockDispatched&) { stage = Stage::dispatched; }
  void apply(const v1::ReservationOverdue&) {}  // the saga decides
  void describe(quadrille::Fields& fields) const { fields.add("stage", stage).add("item", item); }
};

class ShelfService final : public v1::steps::ShelfWith<Pick> {
 public:
  v1::ReserveOutcome reserve(const checkout::v1::ReserveStock& command, quadrille::Step& step,
                             const Pick& pick) override;
  v1::OverdueOutcome overdue(const quadrille::v1::Timer& timer, quadrille::Step& step, const Pick& pick) override;
  v1::StockReleased release(const checkout::v1::ReleaseStock& command, quadrille::Step& step,
                            const Pick& pick) override;
  v1::StockDispatched dispatch(const checkout::v1::DispatchStock& command, quadrille::Step& step,
                               const Pick& pick) override;
};

/// The counted resource that the pieces of an item are.
[[nodiscard]] inline std::string stock(const std::string& item) { return "item/" + item; }

}  // namespace orchestrated::shelf
