#pragma once

#include "fair/fair.steps.hpp"
#include "quadrille/outside.hpp"
#include "quadrille/quadrille.hpp"

#include <functional>

namespace fair {

struct Visit {
  std::uint32_t seats = 0;
  void apply(const Ordered& ordered) { seats = ordered.seats(); }
  void apply(const google::protobuf::Message& /*event*/) {}
};

/// Takes "charge", "send" or "reverse", the key, the request and the amount. False for a decline.
using Provider = std::function<bool(const std::string&, const std::string&, const std::string&, std::int64_t)>;

constexpr std::int64_t ticket_cents = 1900;
constexpr std::int64_t seat_cents = 250;
constexpr std::int64_t deposit_cents = 7;

/// No step has a guard against repetitions or races.
struct Fair : steps::FairWith<Visit> {
  Provider provider;

  bool ask(Step& step, const std::string& action, const std::string& what, std::int64_t cents = 0) const {
    const auto request = what + " of " + step.key();
    return step.outside(request, [&](const std::string& key) { return provider(action, key, request, cents); });
  }
  void reverse_calls(Step& step, const char* undone) const {
    for (const auto& call : step.calls(undone))
      if (call.answer_as<bool>() != false && !call.request.starts_with("receipt"))
        static_cast<void>(step.outside("reverse " + call.key,
                                       [&](const std::string& key) { return provider("reverse", key, call.key, 0); }));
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
  Released release(const ReleaseCause&, Step& step) override {
    reverse_calls(step, "Reserve");
    return {};
  }
  Refunded refund(const Released&, Step& step) override {
    reverse_calls(step, "Pay");
    return {};
  }
  void give(const Donate& command, Step& step) override { static_cast<void>(step.add("donations", command.cents())); }
};

}  // namespace fair
