#pragma once

#include "holiday.quadrille.hpp"

namespace holiday {

struct Agency : AgencySteps {};

struct Hotel : HotelSteps<>::WithRules {
  BookResult book(const BookRoom& command, Step& step) override {
    if (step.take(command.city(), 1)) return RoomBooked{};
    return RoomRefused{};
  }
  RoomCancelled cancel(const CancelRoom& command, Step& step) override {
    step.give(command.city(), 1);
    return {};
  }
};

struct Airline : AirlineSteps<>::WithRules {
  BookResult book(const BookFlight& command, Step& step) override {
    if (!step.take(command.city(), 1)) return FlightRefused{};
    FlightBooked booked;
    booked.set_ticket("ticket-" + command.trip_id());
    return booked;
  }
};

}  // namespace holiday
