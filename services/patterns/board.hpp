#pragma once

#include "board.steps.hpp"

namespace board {

struct Board : steps::Board {
  void note_placed(const Placed& order, Step& step) override {
    step.execute("INSERT INTO orders (id, item) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET item = $2",
                 order.order_id(), order.item());
  }
  void note_shipped(const Shipped& order, Step& step) override {
    step.execute("INSERT INTO orders (id, shipped) VALUES ($1, true) ON CONFLICT (id) DO UPDATE SET shipped = true",
                 order.order_id());
  }
};

}  // namespace board
