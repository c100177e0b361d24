#pragma once

#include "kiosk/kiosk.steps.hpp"
#include "support/patterns/ledger.hpp"

#include <functional>

namespace kiosk {

/// Takes "charge", "parcel", "mail" or "refund", the key, and the sale. A refund may name the id of a charge instead.
using Provider = std::function<std::string(const std::string&, const std::string&, const std::string&)>;
constexpr std::int64_t price = 1000;

struct Kiosk : steps::Kiosk {
  Provider provider;

  std::string ask(Step& step, const std::string& action, const std::string& subject) const {
    return step.call(action + " " + subject, [&](const std::string& key) { return provider(action, key, subject); },
                     {.keeps_keys = std::chrono::hours(6)});
  }

  Opened open(const OpenSale& sale, Step&) override { return quadrille::from<Opened>(sale); }
  ChargeResult charge(const Opened& sale, Step& step) override {
    if (ask(step, "charge", sale.id()).empty()) return Declined{};
    return quadrille::from<Charged>(sale);
  }
  ShipResult ship(const Charged& sale, Step& step) override {
    if (sale.item() == "lamp") return SoldOut{};
    ask(step, "parcel", sale.id());
    return Shipped{};
  }
  Refunded refund(const SoldOut&, Step& step) override {
    ask(step, "refund", step.key());
    return {};
  }
  Mailed mail(const Shipped& sale, Step& step) override {
    ask(step, "mail", sale.id());
    return {};
  }
  Returned take_back(const ReturnItem&, Step& step) override {
    ask(step, "refund", step.key());
    return {};
  }
};

/// A parcel counts as a charge, because a cancelled saga must not have one.
Provider provider_of(auto& cards, auto& mails) {
  return [&](const std::string& action, const std::string& key, const std::string& subject) {
    if (action == "charge" || action == "parcel")
      return cards.create_charge(key, action + " " + subject, action == "charge" ? price : 0);
    if (action == "mail") {
      mails.send(key, "mail " + subject);
    } else {
      const auto charge = patterns::entry_of(cards, "charge " + subject);
      cards.refund(key, charge ? charge->id : subject);
    }
    return std::string();
  };
}

}  // namespace kiosk
