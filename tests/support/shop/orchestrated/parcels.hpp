#pragma once

#include "orchestrated/parcels/v1/parcels.steps.hpp"

namespace orchestrated::parcels {

/// The parcel of one order, folded from its own events.
struct Parcel {
  bool booked = false;

  void apply(const v1::ParcelBooked&) { booked = true; }
  void describe(quadrille::Fields& fields) const { fields.add("booked", booked); }
};

class ParcelsService final : public v1::steps::ParcelsWith<Parcel> {
 public:
  v1::BookOutcome book(const checkout::v1::BookParcel& command, quadrille::Step& step, const Parcel& parcel) override;
};

}  // namespace orchestrated::parcels
