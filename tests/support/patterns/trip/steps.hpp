#pragma once

#include "support/patterns/stateless.hpp"
#include "trip/quotes.quadrille.hpp"

namespace trip {

using patterns::Stateless;
using quadrille::Step;

struct Quotes : QuoteSteps<Stateless> {
  Asked ask(const AskQuote&, const Stateless&, Step&) override { return {}; }
  FlightFound find_flight(const Asked&, const Stateless&, Step&) override {
    FlightFound flight;
    flight.set_cents(300);
    return flight;
  }
  HotelFound find_hotel(const Asked&, const Stateless&, Step&) override {
    HotelFound hotel;
    hotel.set_cents(40);
    return hotel;
  }
  Quoted quote(const Offers& offers, const Stateless&, Step&) override {
    Quoted quoted;
    quoted.set_cents(offers.flight().cents() + offers.hotel().cents());
    return quoted;
  }
};

}  // namespace trip
