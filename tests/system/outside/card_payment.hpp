#pragma once

#include "payment/payment.hpp"
#include "quadrille/outside.hpp"
#include "shop/payment/v1/payment.quadrille.hpp"

namespace shop::outside {

using payment::Payment;
using payment::Stage;

/// The shop's payment, with the money at a card network instead of in accounts of its own.
class CardPayment final : public payment::v1::PaymentSteps<Payment> {
 public:
  explicit CardPayment(int port) : port_(port) {}

  payment::v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced& placed, const Payment& payment,
                                          quadrille::Step& step) override;
  payment::v1::LapseOutcome lapse(const quadrille::v1::Timer& timer, const Payment& payment,
                                  quadrille::Step& step) override;
  payment::v1::VoidOutcome void_(const inventory::v1::StockRefused& refused, const Payment& payment,
                                 quadrille::Step& step) override;
  payment::v1::CaptureOutcome capture(const inventory::v1::StockReserved& reserved, const Payment& payment,
                                      quadrille::Step& step) override;

 private:
  void charge(const std::string& key, std::uint64_t cents) const;
  void give_back(const std::string& key) const;

  const int port_;
};

}  // namespace shop::outside
