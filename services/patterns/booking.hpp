#pragma once

#include "booking.steps.hpp"

#include <openssl/crypto.h>

#include <cstdlib>
#include <cstring>

namespace booking {

struct Hall : steps::Hall {
  HoldResult hold(const BookingRequested& booking, Step& step) override {
    if (booking.seats() > 0 && step.hold("seats", booking.seats())) return SeatsHeld{};
    return SoldOut{};
  }
  SeatsSold sell(const Paid&, Step& step) override {
    step.settle("seats");
    return {};
  }
  SeatsFreed free(const PaymentExpired&, Step& step) override {
    step.release("seats");
    return {};
  }
  void watch(const quadrille::v1::Timer&, Step&) override {}
};

/// Compares the header X-Token with a secret that the provider also has.
inline bool has_token(const quadrille::Webhook::Request& request) {
  const char* const secret = std::getenv("WEBHOOK_TOKEN");
  const auto sent = request.headers.find("x-token");
  if (secret == nullptr || *secret == '\0' || sent == request.headers.end()) return false;
  const auto& token = sent->second;
  return token.size() == std::strlen(secret) && CRYPTO_memcmp(token.data(), secret, token.size()) == 0;
}

struct Checkout : steps::Checkout {
  void routes(quadrille::Edge& edge) const override {
    edge.notice<ConfirmPayment>("/paid", "Confirm", {.id = "id", .data = "data", .verify = has_token});
  }
  Meaning read_confirm(const ConfirmPayment& notice, Reader& reader) override {
    return notice.status() == "paid" ? reader.succeeded(notice.receipt()) : reader.still_open();
  }
};

}  // namespace booking
