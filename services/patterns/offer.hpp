#pragma once

#include "offer.steps.hpp"

namespace offer {

template <class Event>
Event costing(std::uint64_t cents) {
  Event event;
  event.set_cents(cents);
  return event;
}

struct Quotes : steps::Quotes {
  FlightFound find_flight(const Asked&, Step&) override { return costing<FlightFound>(30000); }
  HotelFound find_hotel(const Asked& trip, Step&) override {
    return costing<HotelFound>(std::uint64_t{8000} * trip.nights());
  }
  Quoted quote(const Offers& offers, Step&) override {
    return costing<Quoted>(offers.flight().cents() + offers.hotel().cents());
  }
};

}  // namespace offer
