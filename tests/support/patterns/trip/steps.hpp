#pragma once

#include "trip/quotes.steps.hpp"

namespace trip {

struct Quotes : steps::Quote {
  Asked ask(const AskQuote&, Step&) override { return {}; }
  FlightFound find_flight(const Asked&, Step&) override {
    FlightFound flight;
    flight.set_cents(300);
    return flight;
  }
  HotelFound find_hotel(const Asked&, Step&) override {
    HotelFound hotel;
    hotel.set_cents(40);
    return hotel;
  }
  Quoted quote(const Offers& offers, Step&) override {
    Quoted quoted;
    quoted.set_cents(offers.flight().cents() + offers.hotel().cents());
    return quoted;
  }
};

}  // namespace trip
