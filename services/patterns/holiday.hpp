#pragma once

#include "holiday.quadrille.hpp"

namespace holiday {

struct Agency : AgencySteps {};

struct Hotel : HotelSteps<> {
  BookResult book(const BookRoom& command, const State& room, Step& step) override {
    if (!room.empty()) return step.already_recorded();
    if (step.add(command.city(), -1)) return RoomBooked{};
    return RoomRefused{};
  }
  RoomCancelled cancel(const CancelRoom& command, const State& room, Step& step) override {
    if (room.has<RoomCancelled>()) return step.already_recorded();
    if (room.has<RoomBooked>()) static_cast<void>(step.add(command.city(), 1));
    return {};
  }
};

struct Airline : AirlineSteps<> {
  BookResult book(const BookFlight& command, const State& flight, Step& step) override {
    if (!flight.empty()) return step.already_recorded();
    if (!step.add(command.city(), -1)) return FlightRefused{};
    FlightBooked booked;
    booked.set_ticket("ticket-" + command.trip_id());
    return booked;
  }
};

}  // namespace holiday
