#pragma once

#include "holiday.steps.hpp"

namespace holiday {

struct Agency : steps::Agency {};

struct Hotel : steps::Hotel {
  BookResult book(const BookRoom& command, Step& step) override {
    if (step.take(command.city(), 1)) return RoomBooked{};
    return RoomRefused{};
  }
  RoomCancelled cancel(const CancelRoom& command, Step& step) override {
    step.give(command.city(), 1);
    return {};
  }
};

struct Airline : steps::Airline {
  BookResult book(const BookFlight& command, Step& step) override {
    if (!step.take(command.city(), 1)) return FlightRefused{};
    FlightBooked booked;
    booked.set_ticket("ticket-" + command.trip_id());
    return booked;
  }
};

}  // namespace holiday
