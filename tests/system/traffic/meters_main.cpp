#include "meters/audit.steps.hpp"
#include "meters/ledger.steps.hpp"
#include "quadrille/quadrille.hpp"

namespace meters {
namespace {

struct Count {
  std::uint32_t events = 0;

  template <class Event>
  void apply(const Event& /*event*/) {
    ++events;
  }
};

struct Ledger final : steps::LedgerWith<Count> {
  Booked book(const Reading& reading, quadrille::Step& /*step*/, const Count& before) override {
    Booked booked;
    booked.set_meter(reading.meter());
    booked.set_number(reading.number());
    booked.set_note(reading.note());
    booked.set_place(before.events + 1);
    return booked;
  }
};

struct Audit final : steps::AuditWith<Count> {
  Checked check(const Booked& booked, quadrille::Step& /*step*/, const Count& before) override {
    Checked checked;
    checked.set_meter(booked.meter());
    checked.set_number(booked.number());
    checked.set_place(booked.place());
    checked.set_count(before.events + 1);
    return checked;
  }
};

}  // namespace
}  // namespace meters

int main(int argc, char** argv) { return quadrille::run<meters::Ledger, meters::Audit>(argc, argv); }
