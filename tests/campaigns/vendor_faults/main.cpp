// The purchase saga with the payment steps of the vendor that the variable VENDOR names.
#include "quadrille/signature.hpp"
#include "unit/provider/vendors.hpp"

#include <cstdlib>

namespace {

struct OrderWithRoute : vendors::steps::Order {
  void routes(quadrille::Edge& edge) const override { edge.command<vendors::PlaceOrder>("/orders", "Place"); }
};

/// The mocks send the vendor's statuses, but share one form of webhook and signature.
template <class Payment>
struct PaymentWithRoute : Payment {
  quadrille::Secret key{"webhook-key", "Signs the webhooks"};

  void routes(quadrille::Edge& edge) const override {
    const auto verify = quadrille::hmac_signature(key, "X-Signature");
    edge.notice<vendors::PaymentNotice>("/bank", "FinishCharge", {.id = "id", .data = "data", .verify = verify});
  }
};

template <class Payment>
int run_with(int argc, char** argv) {
  return quadrille::run<OrderWithRoute, PaymentWithRoute<Payment>, vendors::Shipping>(argc, argv);
}

}  // namespace

int main(int argc, char** argv) {
  using namespace vendors;
  const char* name = std::getenv("VENDOR");
  const std::string_view vendor = name == nullptr ? "" : name;
  if (vendor == "adyen") return run_with<Adyen>(argc, argv);
  if (vendor == "paypal") return run_with<PayPal>(argc, argv);
  if (vendor == "square") return run_with<Square>(argc, argv);
  if (vendor == "mailgun") return run_with<Mailgun>(argc, argv);
  return run_with<Stripe>(argc, argv);
}
