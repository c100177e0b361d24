#pragma once

#include "inventory/reservation.hpp"
#include "shop/inventory/v1/inventory.steps.hpp"

namespace shop::inventory {

class InventoryService final : public v1::steps::InventoryWith<Reservation> {
 public:
  v1::ReserveOutcome reserve(const payment::v1::PaymentAuthorized& authorized, quadrille::Step& step,
                             const Reservation& reservation) override;
  v1::AbandonOutcome abandon(const v1::AbandonRequest& request, quadrille::Step& step,
                             const Reservation& reservation) override;
  v1::OverdueOutcome overdue(const quadrille::v1::Timer& timer, quadrille::Step& step,
                             const Reservation& reservation) override;
  v1::DispatchOutcome dispatch(const shipping::v1::ShipmentBooked& booked, quadrille::Step& step,
                               const Reservation& reservation) override;
};

}  // namespace shop::inventory
