#pragma once

#include "webshop/shipping/v1/shipping_events.pb.h"

namespace webshop::shipping {

/// The state for one order, rebuilt from the events of this participant.
struct Shipping {
  bool parcel_shipped = false;
  bool shipment_refused = false;

  void apply(const v1::ParcelShipped&) { parcel_shipped = true; }
  void apply(const v1::ShipmentRefused&) { shipment_refused = true; }
};

}  // namespace webshop::shipping
