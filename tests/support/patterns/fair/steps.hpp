#pragma once

#include "fair/fair.steps.hpp"
#include "quadrille/quadrille.hpp"

#include <functional>

namespace fair {

struct Visit {
  std::uint32_t seats = 0;
  std::uint32_t tries = 1;  ///< to pay
  void apply(const Ordered& ordered) { *this = {.seats = ordered.seats()}; }
  void apply(const Repeated& /*event*/) { ++tries; }
  void apply(const google::protobuf::Message& /*event*/) {}
};

/// Takes "charge", "send" or "reverse", the key, the request and the amount. False for a decline. A reversal
/// has the request of the charge that it reverses.
using Provider = std::function<bool(const std::string&, const std::string&, const std::string&, std::int64_t)>;

constexpr std::int64_t ticket_cents = 1900;
constexpr std::int64_t seat_cents = 250;
constexpr std::int64_t deposit_cents = 7;

/// No step has a guard against repetitions or races.
struct Fair : steps::FairWith<Visit> {
  Provider provider;

  bool ask(Step& step, const std::string& action, const std::string& what, std::int64_t cents = 0) const {
    const auto request = what + " of " + step.key();
    return step.call(request, [&](const std::string& key) { return provider(action, key, request, cents); },
                     {.keeps_keys = std::chrono::hours(6)});
  }
  void reverse(Step& step, const std::string& what) const {
    const auto charge = what + " of " + step.key();
    step.call("reverse " + charge, [&](const std::string& key) { return provider("reverse", key, charge, 0); },
              {.keeps_keys = std::chrono::hours(6)});
  }

  Ordered order(const OrderTickets& command, Step& step) override {
    ask(step, "send", "registration");
    Ordered ordered;
    ordered.set_seats(command.seats());
    return ordered;
  }
  void mail(const MailCause& cause, Step& step) override {
    ask(step, "send", cause.has_ordered() ? "welcome mail" : "invitation mail");
  }
  PayOutcome pay(const PayCause&, Step& step) override {
    PayOutcome outcome;
    if (!ask(step, "charge", "ticket, try " + std::to_string(step.round().number), ticket_cents)) {
      outcome.mutable_declined();
      return outcome;
    }
    ask(step, "send", "receipt");
    outcome.mutable_paid();
    return outcome;
  }
  RepeatOutcome repeat(const Declined&, Step& step) override {
    RepeatOutcome outcome;
    if (step.round().last)
      outcome.mutable_abandoned();
    else
      outcome.mutable_repeated();
    return outcome;
  }
  DivideOutcome divide(const Paid&, Step&, const Visit& visit) override {
    DivideOutcome outcome;
    outcome.mutable_divided();
    for (std::uint32_t number = 1; number <= visit.seats; ++number) outcome.add_seats()->set_number(number);
    return outcome;
  }
  Reserved reserve(const SeatWanted& seat, Step& step) override {
    static_cast<void>(step.add("asked/" + step.key(), 1));  // its transaction is open during the call
    ask(step, "charge", "seat " + std::to_string(seat.number()), seat_cents);
    return {};
  }
  Invited invite(const Seats&, Step&) override { return {}; }
  Meaning read_confirm(const ConfirmVisit& answer, Reader& reader) override {
    return answer.comes() ? reader.succeeded("") : reader.failed("");
  }
  ConfirmOutcome confirm(const ConfirmVisit& command, Step& step) override {
    ConfirmOutcome outcome;
    if (command.comes() && ask(step, "charge", "deposit", deposit_cents))
      outcome.mutable_confirmed();
    else
      outcome.mutable_withdrawn();
    return outcome;
  }
  Expired expire(const quadrille::v1::Timer&, Step& step) override {
    ask(step, "send", "reminder");
    return {};
  }
  Released release(const ReleaseCause&, Step& step, const Visit& visit) override {
    for (std::uint32_t number = 1; number <= visit.seats; ++number) reverse(step, "seat " + std::to_string(number));
    return {};
  }
  Refunded refund(const Released&, Step& step, const Visit& visit) override {
    reverse(step, "ticket, try " + std::to_string(visit.tries));
    return {};
  }
  void give(const Donate& command, Step& step) override { static_cast<void>(step.add("donations", command.cents())); }
};

}  // namespace fair
