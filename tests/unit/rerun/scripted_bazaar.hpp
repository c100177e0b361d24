#pragma once

#include "bazaar.steps.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/rerun/rerun.hpp"
#include "support/patterns/mix_world.hpp"

#include <gmock/gmock.h>

/// The bazaar with steps that follow scripts. A test records a saga with one script, and reruns it with another.
namespace bazaar::scripted {

using namespace std::chrono_literals;
using quadrille::Step;
using quadrille::casefile::v1::Case;
using quadrille::casefile::v1::Report;
using quadrille::control::v1::StepRecord;

/// An action returns false to let its step refuse.
using Action = std::function<bool(Step&)>;
using Script = std::vector<Action>;

inline bool follow(const Script& script, Step& step) {
  return std::ranges::all_of(script, [&](const Action& action) { return action(step); });
}

inline bool refusal(Step&) { return false; }

template <class Exception>
Action throws(const Exception& exception) {
  return [exception](Step&) -> bool { throw exception; };
}

inline Action fail() { return throws(quadrille::Error(quadrille::Disposition::park, "no carrier")); }

inline Action take(int amount) {
  return [amount](Step& step) { return step.take("stock", amount); };
}

inline Action give(int amount) {
  return [amount](Step& step) { return step.give("stock", amount), true; };
}

/// Asks another system, which answers as `answer` does.
inline Action ask(const std::string& request, const Action& answer = [](Step&) { return true; }) {
  return [=](Step& step) { return step.read(request, [&] { return answer(step); }); };
}

struct ScriptedOrder : steps::Order {};

struct ScriptedPayment : steps::Payment {
  Script on_charge;
  Script on_refund;
  bool waits = false;

  ChargeResult charge(const Placed& order, Step& step) override {
    if (!follow(on_charge, step)) return step.refuse<Declined>("declined");
    if (waits) return quadrille::from<Pending>(order);
    return quadrille::from<Charged>(order);
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    return notice.status() == 0 ? reader.succeeded("") : reader.still_open();
  }
  FinishChargeResult finish_charge(const Notice& notice, Step& step, const State&) override {
    if (notice.status() != 0) return step.already_recorded();
    return quadrille::from<Charged>(notice);
  }
  Refunded refund(const Charged&, Step& step, const Refused& refused) override {
    follow(on_refund, step);
    return quadrille::from<Refunded>(refused);
  }
};

struct ScriptedShipping : steps::Shipping {
  Script on_ship;

  ShipResult ship(const Charged&, Step& step) override {
    if (follow(on_ship, step)) return Shipped{};
    return step.refuse<Refused>("out of stock");
  }
};

/// A line for each run, with all that the report says about it.
inline std::string outline(const Report& report) {
  namespace casefile = quadrille::casefile;
  auto text = report.could_not();
  for (const auto& run : report.run()) {
    text += (text.empty() ? "" : "\n") + run.step() + " " + casefile::label_of(run.verdict()) + ": ";
    if (run.verdict() != casefile::v1::VARIED) text += casefile::recorded_result(run) + " -> ";
    text += casefile::current_result(run);
    if (!run.error().empty() && !run.stopped()) text += " | throws " + run.error();
    for (const auto& line : run.difference()) text += " | " + line;
    for (const auto& line : run.asked()) text += " | needs " + line;
    for (const auto& line : run.unchecked()) text += " | unchecked " + line;
    if (!run.note().empty()) text += " | note " + run.note();
  }
  return text;
}

class ScriptedBazaar : public ::testing::Test {
 protected:
  using Story = std::function<void(quadrille::testing::World&)>;

  /// Records the order 1 with five items in stock. `story` goes on once the saga stands still.
  Case record(const Story& story = [](auto&) {}) {
    patterns::RecordingWorld world(*tables_);
    let_time_pass_ = [&world](std::chrono::seconds time) { world.clock().set(world.clock().now() + time); };
    for (auto& role : roles_) world.add(role);
    if (auto opening = world.actor("shipping").store.begin(); opening->quantities().add("stock", 5)) opening->commit();
    Buy order;
    order.set_id("1");
    const auto saga = world.command(order);
    world.settle();
    story(world);
    Case one;
    auto& header = *one.mutable_header();
    header.set_saga_id(saga);
    header.set_ended(quadrille::history::is_over(world.state(saga).value_or(quadrille::history::State::running)));
    *header.mutable_descriptors() = quadrille::cases::descriptors_of(*Buy::descriptor()->file());
    for (const auto& store : world.stores)
      for (const auto& stored : store.committed().step_records) header.add_step_record()->ParseFromString(stored.bytes);
    for (const auto& event : world.recorded(saga)) *one.add_event() = quadrille::casefile::to_recorded(event);
    model_ = world.model();
    return one;
  }

  /// Records the order with one script for Ship, and leaves the other one for reruns.
  Case record_ship(const Script& before, const Script& now) {
    shipping_.on_ship = before;
    auto one = record();
    shipping_.on_ship = now;
    return one;
  }

  /// The provider's webhook comes after a minute.
  static void notify(quadrille::testing::World& world) {
    world.advance(1min);
    Notice notice;
    notice.set_id("1");
    world.command(notice);
    world.settle();
  }

  /// The first record of a step.
  static StepRecord& record_of(Case& one, const std::string& step) {
    for (auto& found : *one.mutable_header()->mutable_step_record())
      if (found.step() == step) return found;
    throw std::invalid_argument("no record of " + step);
  }

  ScriptedOrder order_;
  ScriptedPayment payment_;
  ScriptedShipping shipping_;
  quadrille::SystemClock clock_;
  std::unique_ptr<quadrille::Store> tables_ = std::make_unique<quadrille::memory::MemoryStore>(clock_);
  quadrille::contract::Model model_;
  std::function<void(std::chrono::seconds)> let_time_pass_;  ///< only within record()

 private:
  using Role = quadrille::testing::Role;
  std::array<Role, 3> roles_{Role(order_), Role(payment_), Role(shipping_)};
};

}  // namespace bazaar::scripted
