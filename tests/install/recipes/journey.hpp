// An orchestrated saga with a provider, a wait, and tables in two participants.
#pragma once

#include "journey.steps.hpp"
#include "quadrille/testing/provider.hpp"

namespace journey {

struct Agency : steps::Agency {};

struct Hotel : steps::Hotel {
  BookResult book(const BookRoom& room, Step& step) override {
    if (step.query("UPDATE rooms SET free = free - 1 WHERE city = $1 AND free > 0 RETURNING 1", room.city()).empty())
      return RoomRefused{};
    step.execute("INSERT INTO bookings VALUES ($1, $2)", room.id(), room.city());
    return RoomBooked{};
  }
  RoomCancelled cancel(const CancelRoom& room, Step& step) override {
    step.execute("UPDATE rooms SET free = free + 1 WHERE city = $1", room.city());
    step.execute("DELETE FROM bookings WHERE trip = $1", room.id());
    return {};
  }
};

struct Payment : steps::Payment {
  explicit Payment(quadrille::testing::FakeProvider& provider) : bank(provider) {}

  ChargeResult charge(const ChargeCard& card, Step& step) override {
    Charged charged;
    charged.set_charge_id(step.call("charge", [&](const auto& key) { return bank.create_charge(key, card.id(), 300); },
                                    {.keeps_keys = std::chrono::hours(6)}));
    if (charged.charge_id().empty()) return Declined{};
    return charged;
  }
  Refunded refund(const Charged& charged, Step& step) override {
    step.call("refund", [&](const auto& key) { bank.refund(key, charged.charge_id()); },
              {.keeps_keys = std::chrono::hours(6)});
    return {};
  }

  quadrille::testing::FakeProvider& bank;
};

struct Manager : steps::Manager {
  Asked ask(const AskManager&, Step&) override { return {}; }
  DecideResult decide(const Decision& decision, Step&) override {
    if (decision.approve()) return Approved{};
    return Denied{};
  }
};

struct Airline : steps::Airline {
  BookResult book(const BookFlight& flight, Step& step) override {
    if (step.query("UPDATE seats SET free = free - 1 WHERE city = $1 AND free > 0 RETURNING 1", flight.city()).empty())
      return FlightRefused{};
    return FlightBooked{};
  }
};

}  // namespace journey
