#pragma once

#include "shop/payment/v1/payment.steps.hpp"

namespace shop::outside {

/// The shop's payment, with the money at a card network instead of in accounts of its own.
class CardPayment final : public payment::v1::steps::Payment {
 public:
  explicit CardPayment(int port) : port_(port) {}

  payment::v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced& placed, Step& step) override;
  payment::v1::LapseOutcome lapse(const quadrille::v1::Timer& timer, Step& step) override;
  payment::v1::VoidOutcome void_(const inventory::v1::StockRefused& refused, Step& step) override;
  payment::v1::CaptureOutcome capture(const inventory::v1::StockReserved& reserved, Step& step) override;

 private:
  void charge(const std::string& key, const std::string& order, std::uint64_t cents) const;
  void give_back(const std::string& order) const;

  const int port_;
};

}  // namespace shop::outside
