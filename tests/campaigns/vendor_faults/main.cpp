// The purchase saga with the payment steps of the vendor that the variable VENDOR names.
#include "unit/provider/vendors.hpp"

#include <cstdlib>

namespace {

struct OrderWithRoute : billed::steps::Order {
  void routes(quadrille::Edge& edge) const override { edge.command<billed::PlaceOrder>("/orders", "Place"); }
};

template <class Payment>
int run_with(int argc, char** argv) {
  return quadrille::run<OrderWithRoute, Payment, billed::Shipping>(argc, argv);
}

}  // namespace

int main(int argc, char** argv) {
  using namespace billed::vendors;
  const char* name = std::getenv("VENDOR");
  const std::string_view vendor = name == nullptr ? "" : name;
  if (vendor == "adyen") return run_with<Adyen>(argc, argv);
  if (vendor == "paypal") return run_with<PayPal>(argc, argv);
  if (vendor == "square") return run_with<Square>(argc, argv);
  if (vendor == "mailgun") return run_with<Mailgun>(argc, argv);
  return run_with<Stripe>(argc, argv);
}
