// The shop's payment service with four bugs for the debugger to show. The start of an order's id chooses one.
#include "payment/payment_service.hpp"
#include "quadrille/quadrille.hpp"

namespace shop::payment {
namespace {

struct MisfoldedPayment : Payment {
  using Payment::apply;
  void apply(const v1::PaymentAuthorized& event) {
    Payment::apply(event);
    if (event.order_id().starts_with("apply")) customer = event.item();
  }
};

class PlantedPaymentService final : public v1::steps::PaymentWith<MisfoldedPayment> {
 public:
  v1::AuthorizeOutcome authorize(const order::v1::OrderPlaced& placed, quadrille::Step& step,
                                 const MisfoldedPayment& payment) override {
    if (step.key().starts_with("amount"))
      static_cast<void>(step.call("authorize " + std::to_string(100 * placed.amount_cents()) + " cents",
                                  [](const std::string&) { return std::string("approved"); },
                                  {.keeps_keys = std::chrono::hours(6)}));
    if (step.key().starts_with("answer")) {
      const auto answer = step.call("authorize", [](const std::string&) { return std::string("garbled"); },
                                    {.keeps_keys = std::chrono::hours(6)});
      if (answer != "approved") throw quadrille::Error(quadrille::Disposition::park, "the bank's answer is " + answer);
    }
    return right_.authorize(placed, step, payment);
  }
  v1::LapseOutcome lapse(const quadrille::v1::Timer& timer, quadrille::Step& step,
                         const MisfoldedPayment& payment) override {
    return right_.lapse(timer, step, payment);
  }
  v1::VoidOutcome void_(const inventory::v1::StockRefused& refused, quadrille::Step& step,
                        const MisfoldedPayment& payment) override {
    return right_.void_(refused, step, payment);
  }
  v1::CaptureOutcome capture(const inventory::v1::StockReserved& reserved, quadrille::Step& step,
                             const MisfoldedPayment& payment) override {
    auto outcome = right_.capture(reserved, step, payment);
    if (step.key().starts_with("sql"))
      step.sql("INSERT INTO receipts (order_id, pieces) VALUES ($1, $2)",
               std::vector{step.key(), std::to_string(reserved.quantity() - 1)});
    return outcome;
  }

 private:
  PaymentService right_;
};

}  // namespace
}  // namespace shop::payment

int main(int argc, char** argv) { return quadrille::run<shop::payment::PlantedPaymentService>(argc, argv); }
