#pragma once

#include "kiosk/kiosk.steps.hpp"
#include "licence.steps.hpp"
#include "open_approval.steps.hpp"
#include "pending.steps.hpp"
#include "pending_orchestrated.steps.hpp"
#include "pending_pivot.steps.hpp"
#include "seat.steps.hpp"
#include "signing.steps.hpp"
#include "support/patterns/basket/steps.hpp"
#include "support/patterns/claim/steps.hpp"
#include "support/patterns/retail/steps.hpp"
#include "unit/runtime/diary.hpp"

namespace quadrille::stories {

/// What the functions of steps do. A text has the runs of one function with " | " between them, and its last run is
/// repeated. A run has words such as call:pay:unknown, take:5, id=a or the name of the event to return.
struct Script {
  std::map<std::string, std::string> runs;  ///< by function
  std::function<void(const std::string& saga_id, const std::string& request, const std::string& key)> on_send;

  template <class Outcome>
  Outcome act(const std::string& function, const pb::Message& input, Step& step) {
    Outcome outcome;
    act(function, input, step, outcome);
    return outcome;
  }
  void act(const std::string& function, const pb::Message& input, Step& step, pb::Message& outcome) {
    auto& rest = runs[function];
    auto run = rest.find(" | ") == std::string::npos ? rest : take_word(rest, " | ");
    const auto& type = *outcome.GetDescriptor();
    const auto choose = [&](int field) {
      auto* event = type.oneof_decl_count() == 0 ? &outcome
                                                 : outcome.GetReflection()->MutableMessage(&outcome, type.field(field));
      copy_fields(input, *event);
      return event;
    };
    auto* event = choose(0);
    while (!run.empty()) {
      auto word = take_word(run);
      if (word.find('=') != std::string::npos) {
        const auto* field = event->GetDescriptor()->FindFieldByName(take_word(word, "="));
        event->GetReflection()->SetString(event, field, word);
      } else if (word.front() >= 'a') {
        perform(word, step);
      } else {
        for (int i = 0; i < type.field_count(); ++i)
          if (type.field(i)->message_type()->name() == word) event = choose(i);
      }
    }
  }
  /// A reader's run is `failed`, `open`, or empty for a success.
  Meaning read(const std::string& function, const std::string& payment) {
    auto& rest = runs[function];
    const auto run = rest.find(" | ") == std::string::npos ? rest : take_word(rest, " | ");
    if (run == "open") return Reader::still_open();
    return run == "failed" ? Reader::failed(payment) : Reader::succeeded(payment);
  }

 private:
  static void fail(const std::string& how) {
    if (how == "unknown") throw Unknown("it");
    if (how == "retry") throw Error(Disposition::retry, "down");
    if (how == "park") throw Error(Disposition::park, "no");
    if (how == "setup") throw Error(Disposition::park, "no login", ReasonClass::configuration);
    if (how == "not_yet") throw NotYet("it");
    if (how == "later") throw RetryAfter(std::chrono::seconds(30), "quota");
    if (how == "slow") throw Unknown("it", std::chrono::seconds(20));
    if (how == "bug") throw std::logic_error("bug");
  }
  void perform(std::string word, Step& step) const {
    const auto verb = take_word(word, ":");
    const auto what = take_word(word, ":");
    const auto send = [&](const std::string& key) {
      on_send(step.saga_id(), what, key);
      fail(word);
      return word;
    };
    const auto seconds = [&] { return std::chrono::seconds(std::stoi(word)); };
    if (verb == "call") step.call(what, send, {.keeps_keys = std::chrono::hours(6)});
    if (verb == "bank") step.call("bank", what, send, {.keeps_keys = std::chrono::hours(6)});
    if (verb == "decline")
      step.call(what, [&](const std::string& key) { return !send(key).empty(); },
                {.keeps_keys = std::chrono::hours(6)});
    if (verb == "void")
      step.call(what, [&](const std::string& key) { static_cast<void>(send(key)); },
                {.keeps_keys = std::chrono::hours(6)});
    if (verb == "once") step.call_once(what, send);
    if (verb == "read") static_cast<void>(step.read(what, [&] { return send(""); }));
    if (verb == "try") try {
        step.call(what, send, {.keeps_keys = std::chrono::hours(6)});
      } catch (const Error& error) {
        step.log().info(std::string("caught ") + error.what());
      }
    if (verb == "throw") fail(what);
    if (verb == "nothing") static_cast<void>(step.already_recorded());
    if (verb == "give") step.give("stock", std::stoi(what));
    if (verb == "take") static_cast<void>(step.take("stock", std::stoi(what)));
    if (verb == "add") static_cast<void>(step.add("stock", std::stoi(what)));
    if (verb == "keep") step.keep_changes();
    if (verb == "undo") step.undo_changes();
    if (verb == "hold") static_cast<void>(step.hold("stock", std::stoi(what)));
    if (verb == "release") step.release("stock");
    if (verb == "settle") step.settle("stock");
    if (verb == "reversed") step.needs_no_reversal();
    if (verb == "deadline") step.deadline(what, seconds());
    if (verb == "move") step.move_timer(what, seconds());
    if (verb == "cancel") step.cancel_timer(what);
    if (verb == "round")
      step.log().info("round " + std::to_string(step.round().number) + (step.round().last ? "!" : ""));
  }
};

inline Script script;

// The function of a step, with the type that it returns, the message of its outcome, and its input.
#define ACTS(function, Returned, Outcome, Input) \
  Returned function(const Input& input, Step& step) override { return script.act<Outcome>(#function, input, step); }
#define DOES(function, Input) \
  void function(const Input& input, Step& step) override { script.act<v1::Nothing>(#function, input, step); }
#define READS(function, Input, payment) \
  Meaning function([[maybe_unused]] const Input& notice, Reader&) override { return script.read(#function, payment); }

struct Kiosk : kiosk::steps::Kiosk {
  ACTS(open, kiosk::Opened, kiosk::Opened, kiosk::OpenSale)
  ACTS(charge, ChargeResult, kiosk::ChargeOutcome, kiosk::Opened)
  ACTS(ship, ShipResult, kiosk::ShipOutcome, kiosk::Charged)
  ACTS(refund, kiosk::Refunded, kiosk::Refunded, kiosk::Charged)
  ACTS(mail, kiosk::Mailed, kiosk::Mailed, kiosk::Shipped)
  ACTS(take_back, kiosk::Returned, kiosk::Returned, kiosk::ReturnItem)
};
struct Payment : pending::steps::Payment {
  ACTS(charge, ChargeResult, pending::ChargeOutcome, pending::Placed)
  READS(read_charge, pending::Notice, notice.charge_id())
  ACTS(finish_charge, FinishChargeResult, pending::FinishChargeOutcome, pending::Notice)
  ACTS(refund, pending::Refunded, pending::Refunded, pending::Charged)
  DOES(withdraw_charge, pending::Pending)
};
struct Shipping : pending::steps::Shipping {
  ACTS(ship, ShipResult, pending::ShipOutcome, pending::Labelled)
};
struct Desk : pending_pivot::steps::Desk {
  ACTS(charge, ChargeResult, pending_pivot::ChargeOutcome, pending_pivot::Checked)
  READS(read_charge, pending_pivot::Notice, notice.charge_id())
  ACTS(finish_charge, FinishChargeResult, pending_pivot::FinishChargeOutcome, pending_pivot::Notice)
  DOES(withdraw_charge, pending_pivot::Pending)
};
struct Deposits : pending_orchestrated::steps::Payment {
  ACTS(charge, ChargeResult, pending_orchestrated::ChargeOutcome, pending_orchestrated::ChargeCard)
  READS(read_charge, pending_orchestrated::Notice, "")
  ACTS(finish_charge, FinishChargeResult, pending_orchestrated::FinishChargeOutcome, pending_orchestrated::Notice)
  ACTS(refund, pending_orchestrated::Refunded, pending_orchestrated::Refunded, pending_orchestrated::Charged)
};
struct Bank : pending_orchestrated::steps::Bank {
  ACTS(debit, DebitResult, pending_orchestrated::DebitOutcome, pending_orchestrated::CollectRest)
};
struct Sales : licence::steps::Sales {
  ACTS(request, RequestResult, licence::RequestOutcome, licence::Bought)
  ACTS(confirm, licence::Paid, licence::Paid, licence::PaymentNotice)
  ACTS(book, licence::Paid, licence::Paid, licence::TransferNotice)
  ACTS(cancel, licence::Lapsed, licence::Lapsed, licence::CancelSale)
};
struct Box : seat::steps::Box {
  READS(read_confirm, seat::Payment, notice.receipt())
  ACTS(confirm, seat::Paid, seat::Paid, seat::Payment)
  ACTS(drop, seat::Dropped, seat::Dropped, seat::DropSeat)
  DOES(note, seat::SeatNote)
  DOES(remind, v1::Timer)
};
struct Office : signing::steps::Office {
  ACTS(sign, SignResult, signing::SignOutcome, signing::Drafted)
  ACTS(plan, PlanResult, signing::PlanOutcome, signing::PlanCause)
  ACTS(remind, signing::Reminded, signing::Reminded, v1::Timer)
};
struct Approver : open_approval::steps::Manager {
  ACTS(ask, AskResult, open_approval::AskOutcome, open_approval::RequestApproval)
  DecideResult decide(const open_approval::Decision&, Step&) override { return open_approval::Approved{}; }
};

#undef ACTS
#undef DOES
#undef READS

template <class... Steps>
std::vector<std::shared_ptr<Participant>> cast() {
  return {std::make_shared<Steps>()...};
}

inline std::vector<std::shared_ptr<Participant>> participants_of(const std::string& saga) {
  if (saga == "purchase") return cast<pending::steps::Order, Payment, Shipping, pending::steps::Labels>();
  if (saga == "ticket") return cast<Desk, pending_pivot::steps::Gate>();
  if (saga == "trip") return cast<pending_orchestrated::steps::Trip, Deposits, Bank>();
  if (saga == "claim") return cast<claim::Claim, claim::Cashier, claim::Manager>();
  if (saga == "approval") return cast<open_approval::steps::Claim, Approver>();
  if (saga == "basket") return cast<basket::Baskets, basket::Stock>();
  if (saga == "licence") return cast<Sales>();
  if (saga == "seat") return cast<Box>();
  if (saga == "signing") return cast<Office>();
  if (saga == "retail") return cast<retail::Billing>();
  return cast<Kiosk>();
}

}  // namespace quadrille::stories
