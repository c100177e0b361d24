// Notices for a wait that is built with `continues`: their place in line, and payments that come twice.
#include "core/uuid.hpp"
#include "seat.steps.hpp"
#include "system/http_api/stall.hpp"

#include <gmock/gmock.h>

namespace seat {
namespace {

using quadrille::from;
using quadrille::Step;
using ::testing::HasSubstr;

struct Box : steps::Box {
  Meaning read_confirm(const Payment& payment, Reader& reader) override {
    return payment.receipt() == "declined" ? reader.failed("") : reader.succeeded(payment.receipt());
  }
  Paid confirm(const Payment& payment, Step& step) override { return on_payment(payment, step); }
  Meaning read_drop(const DropSeat&, Reader& reader) override { return reader.succeeded(""); }
  Dropped drop(const DropSeat&, Step&) override { return {}; }
  void note(const SeatNote&, Step& step) override { on_note(step); }
  void remind(const quadrille::v1::Timer&, Step& step) override {
    step.call("remind",
              [&](const std::string&) {
                ++reminders;
                if (loses_reminders) throw quadrille::Unknown("remind");
              },
              {.keeps_keys = std::chrono::hours(6)});
  }

  std::function<Paid(const Payment&, Step&)> on_payment = [](const Payment& payment, Step&) {
    return from<Paid, "voucher", "ticket">(payment);
  };
  std::function<void(Step&)> on_note;
  std::atomic<bool> loses_reminders = false;
  std::atomic<int> reminders = 0;
};

class OwnWaits : public stall::Stall {
 protected:
  OwnWaits() {
    const auto verify = [](const auto&) { return true; };
    edge_ = {};
    edge_.command<BookSeat>("/seats", "Book");
    edge_.notice<Payment>("/paid", "Confirm", {.id = "id", .verify = verify});
    edge_.notice<Payment>("/paid-without-id", "Confirm", {.id = quadrille::no_id, .verify = verify});
    edge_.notice<SeatNote>("/noted", "Note", {.id = "id", .verify = verify});
    edge_.notice<DropSeat>("/closed", "Drop", {.id = "id", .verify = verify, .may_be_dropped = true});
    settings_.first_retry = std::chrono::milliseconds(50);
  }
  ~OwnWaits() override { stop(); }

  int post(const std::string& path, const nlohmann::json& body) {
    const httplib::Headers headers{{"Idempotency-Key", quadrille::new_uuid()}, {"Content-Type", "application/json"}};
    return send({.method = "POST", .path = path, .headers = headers, .body = body.dump()}).status;
  }
  void book(const std::string& seat) { ASSERT_EQ(post("/seats", {{"seat_id", seat}}), 201); }
  void notify(const std::string& path, const std::string& seat, const std::string& receipt = "") {
    EXPECT_EQ(post(path, {{"id", quadrille::new_uuid()}, {"seat_id", seat}, {"receipt", receipt}}), 200);
  }
  void make_due(const std::string& timer, const std::string& seat) {
    as_owner("UPDATE quadrille.deadlines SET due_at = now() WHERE step = '" + timer + "' AND key = '" + seat + "'");
    as_owner("UPDATE quadrille.waiting SET due_at = now() WHERE step = '" + timer + "' AND aggregate = '" + seat + "'");
  }
  bool reads(const std::string& query, const std::string& value) {
    return quadrille::eventually([&] { return as_owner(query) == value; });
  }
  bool stores(int count, const std::string& condition) {
    return reads("SELECT count(*) FROM quadrille.waiting WHERE kind = 'notice' AND " + condition,
                 std::to_string(count));
  }
  /// The event that ends the seat's saga.
  std::string end_of(const std::string& seat) {
    const auto query =
        "SELECT coalesce(min(type), '') FROM quadrille.events WHERE version = 2 AND key = '" + seat + "'";
    EXPECT_TRUE(quadrille::eventually([&] { return !as_owner(query).empty(); })) << seat;
    return as_owner(query);
  }
  /// Returns once the timer worker has seen every timer that is due now.
  void await_sweep() {
    const auto witness = quadrille::new_uuid();
    book(witness);
    make_due("Expire", witness);
    EXPECT_EQ(end_of(witness), "seat.Expired");
  }
  /// The reasons of the parked notices, once no other notice is left.
  std::string parked() {
    EXPECT_TRUE(stores(0, "state <> 4"));
    return as_owner(
        "SELECT coalesce(string_agg(key || ': ' || reason, ' ' ORDER BY key), '') FROM quadrille.waiting WHERE state = "
        "4");
  }
  /// Until `is_busy_` is cleared, the provider of `confirm` asks for a long pause.
  void let_the_provider_be_busy() {
    box_.on_payment = [this](const Payment& payment, Step& step) {
      step.call("capture",
                [this](const std::string&) {
                  if (is_busy_) throw quadrille::RetryAfter(std::chrono::minutes(30), "too many requests");
                },
                {.keeps_keys = std::chrono::hours(6)});
      return from<Paid, "voucher", "ticket">(payment);
    };
  }
  void end_the_pause() {
    is_busy_ = false;
    as_owner("UPDATE quadrille.waiting SET due_at = now() WHERE step = 'Confirm'");
  }

  Box box_;
  std::atomic<bool> is_busy_ = true;
  std::atomic<int> calls_ = 0;
};

TEST_F(OwnWaits, PaymentThatWaitsForTheCallOfAReminderGoesBeforeItsTimeout) {
  box_.loses_reminders = true;
  start(box_);
  book("1");
  make_due("Remind", "1");
  ASSERT_TRUE(quadrille::eventually([&] { return box_.reminders > 0; }));
  notify("/paid", "1");
  ASSERT_TRUE(stores(1, "waits_for = 'call'"));
  make_due("Expire", "1");
  await_sweep();
  EXPECT_EQ(as_owner("SELECT attempts FROM quadrille.waiting WHERE step = 'Expire' AND aggregate = '1'"), "0")
      << "the timeout has been tried";
  box_.loses_reminders = false;
  make_due("Remind", "1");
  EXPECT_EQ(end_of("1"), "seat.Paid") << "the reminder does not wait for the notice";
}

TEST_F(OwnWaits, PaymentThatWaitsForItsProviderGoesBeforeItsTimeoutAndALaterNoticeAtAnotherInstance) {
  let_the_provider_be_busy();
  start(box_);
  for (const auto* seat : {"expires", "closed"}) {
    book(seat);
    notify("/paid", seat);
  }
  ASSERT_TRUE(stores(2, "attempts > 0"));
  stop();
  start(box_);
  notify("/closed", "closed");
  EXPECT_TRUE(stores(1, "step = 'Drop'"));
  make_due("Expire", "expires");
  await_sweep();
  as_owner("UPDATE quadrille.waiting SET due_at = now() + interval '1 hour' WHERE step = 'Drop'");
  end_the_pause();
  EXPECT_EQ(end_of("expires"), "seat.Paid");
  EXPECT_EQ(end_of("closed"), "seat.Paid");
  EXPECT_EQ(parked(), "") << "the end of the payment's notice wakes the next one";
}

TEST_F(OwnWaits, PaymentCountsFromItsArrivalAndNotFromItsFirstTry) {
  let_the_provider_be_busy();
  start(box_);
  book("1");
  notify("/paid", "1");
  ASSERT_TRUE(stores(1, "attempts > 0"));
  as_owner("UPDATE quadrille.waiting SET first_failed_at = now() + interval '1 minute'");
  make_due("Expire", "1");
  await_sweep();
  end_the_pause();
  EXPECT_EQ(end_of("1"), "seat.Paid");
}

TEST_F(OwnWaits, NoticeWhoseStepHasThrownHoldsUpNeitherATimeoutNorAnotherStep) {
  box_.on_payment = [](const Payment& payment, Step&) -> Paid {
    if (payment.receipt() == "later") throw quadrille::RetryAfter(std::chrono::minutes(30), "not yet");
    throw std::runtime_error("broken");
  };
  start(box_);
  for (const std::string receipt : {"later", "broken"})
    for (const auto* end : {"-expires", "-closed"}) {
      book(receipt + end);
      notify("/paid", receipt + end, receipt);
    }
  ASSERT_TRUE(stores(4, "attempts > 0"));
  for (const std::string receipt : {"later", "broken"}) {
    make_due("Expire", receipt + "-expires");
    notify("/closed", receipt + "-closed");
    EXPECT_EQ(end_of(receipt + "-expires"), "seat.Expired");
    EXPECT_EQ(end_of(receipt + "-closed"), "seat.Dropped");
  }
}

TEST_F(OwnWaits, PaymentKeepsItsPlaceAfterOneFailureOfItsProvider) {
  settings_.first_retry = std::chrono::minutes(10);
  box_.on_payment = [this](const Payment& payment, Step& step) {
    step.call("capture",
              [this](const std::string&) {
                if (is_busy_) throw quadrille::Error(quadrille::Disposition::retry, "503");
              },
              {.keeps_keys = std::chrono::hours(6)});
    return from<Paid, "voucher", "ticket">(payment);
  };
  start(box_);
  book("1");
  notify("/paid", "1");
  ASSERT_TRUE(stores(1, "attempts > 0"));
  notify("/closed", "1");
  end_the_pause();
  EXPECT_EQ(end_of("1"), "seat.Paid");
}

TEST_F(OwnWaits, ObserverWhoseProviderIsBusyHoldsUpNeitherAPaymentNorATimeout) {
  box_.on_note = [](Step& step) {
    step.call("crm", [](const std::string&) { throw quadrille::RetryAfter(std::chrono::minutes(30), "busy"); },
              {.keeps_keys = std::chrono::hours(6)});
  };
  start(box_);
  for (const auto* seat : {"paid", "unpaid"}) {
    book(seat);
    notify("/noted", seat);
  }
  ASSERT_TRUE(stores(2, "attempts > 0"));
  notify("/paid", "paid");
  make_due("Expire", "unpaid");
  EXPECT_EQ(end_of("paid"), "seat.Paid");
  EXPECT_EQ(end_of("unpaid"), "seat.Expired");
}

TEST_F(OwnWaits, NoticeThatAStepWithACallAwaitsPassesTheNoticesThatWaitForThatCall) {
  box_.on_note = [this](Step&) { is_busy_ = false; };
  box_.on_payment = [this](const Payment& payment, Step& step) {
    step.call("capture", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    if (is_busy_) throw quadrille::RetryAfter(std::chrono::milliseconds(100), "the note has not come");
    return from<Paid, "voucher", "ticket">(payment);
  };
  start(box_);
  book("1");
  notify("/paid", "1");
  ASSERT_TRUE(stores(1, "waits_for = 'time'"));
  notify("/closed", "1");
  ASSERT_TRUE(stores(1, "step = 'Drop' AND waits_for = 'call'"));
  notify("/noted", "1");
  EXPECT_EQ(end_of("1"), "seat.Paid");
}

// If the step ended the process before the response, the provider would send it again, and each delivery would be new.
TEST_F(OwnWaits, NoticeWithoutAnIdIsStoredBeforeItsStepRuns) {
  box_.on_payment = [this](const Payment&, Step&) {
    Paid paid;
    calls_ = std::stoi(as_owner("SELECT count(*) FROM quadrille.waiting WHERE kind = 'notice'"));
    return paid;
  };
  start(box_);
  book("1");
  notify("/paid-without-id", "1");
  EXPECT_EQ(end_of("1"), "seat.Paid");
  EXPECT_EQ(calls_, 1);
}

TEST_F(OwnWaits, SecondPaymentIsParkedAndARepetitionLeavesNothingBehind) {
  box_.on_payment = [this](const Payment& payment, Step& step) {
    step.query("UPDATE orders SET cents = cents + 1 WHERE id = 1");
    step.call("mail", [this](const std::string&) { ++calls_; }, {.keeps_keys = std::chrono::hours(6)});
    Paid paid;
    paid.set_voucher(payment.receipt());
    paid.set_ticket(quadrille::new_uuid());
    return paid;
  };
  start(box_);
  book("1");
  for (int copy = 0; copy < 3; ++copy) notify("/paid", "1", "first");
  EXPECT_EQ(parked(), "");
  notify("/paid", "1", "second");
  EXPECT_THAT(parked(), HasSubstr("may have paid twice"));
  EXPECT_EQ(calls_, 1);
  EXPECT_EQ(as_owner("SELECT cents FROM orders WHERE id = 1"), "11");
}

TEST_F(OwnWaits, AFailedPaymentDoesNotRunAStepThatCanOnlySucceed) {
  start(box_);
  book("1");
  notify("/paid", "1", "declined");
  make_due("Expire", "1");
  EXPECT_EQ(end_of("1"), "seat.Expired");
  notify("/paid", "1", "declined");
  EXPECT_EQ(parked(), "");
  notify("/paid", "1", "late");
  EXPECT_THAT(parked(), HasSubstr("its wait is over"));
}

TEST_F(OwnWaits, ARouteThatEndsAWaitNeedsAReaderOrASelection) {
  struct Unread : steps::Box {
    Paid confirm(const Payment&, Step&) override { return {}; }
    Dropped drop(const DropSeat&, Step&) override { return {}; }
    void note(const SeatNote&, Step&) override {}
    void remind(const quadrille::v1::Timer&, Step&) override {}
  } unread;
  EXPECT_THAT([&] { start(unread); },
              ::testing::ThrowsMessage<quadrille::Error>(HasSubstr("add Meaning read_confirm")));
  stop();
}

TEST_F(OwnWaits, ASuccessThatNoNoticeHasBroughtNamesItsPaymentToo) {
  edge_.command<Payment>("/at-the-counter", "Confirm");
  start(box_);
  book("1");
  ASSERT_EQ(post("/at-the-counter", {{"seat_id", "1"}, {"receipt", "first"}}), 201);
  notify("/paid", "1", "first");
  EXPECT_EQ(parked(), "");
  notify("/paid", "1", "second");
  EXPECT_THAT(parked(), HasSubstr("may have paid twice"));
}

}  // namespace
}  // namespace seat
