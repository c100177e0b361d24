// Recorded sagas run again in scratch copies of a real database.
#include "install/walkthrough/recorded_shop.hpp"
#include "payment/payment_service.hpp"
#include "postgres/scratch_copies.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/rerun/rerun.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

namespace quadrille::rerun {
namespace {

using casefile::v1::Case;

/// Payment as it is, and a line in a table of its own for each capture.
class Booking final : public shop::payment::v1::steps::PaymentWith<shop::payment::Payment> {
 public:
  shop::payment::v1::AuthorizeOutcome authorize(const shop::order::v1::OrderPlaced& placed,
                                                Step& step, const shop::payment::Payment& payment) override {
    return right_.authorize(placed, step, payment);
  }
  shop::payment::v1::LapseOutcome lapse(const v1::Timer& timer, Step& step,
                                        const shop::payment::Payment& payment) override {
    return right_.lapse(timer, step, payment);
  }
  shop::payment::v1::VoidOutcome void_(const shop::inventory::v1::StockRefused& refused,
                                       Step& step, const shop::payment::Payment& payment) override {
    return right_.void_(refused, step, payment);
  }
  shop::payment::v1::CaptureOutcome capture(const shop::inventory::v1::StockReserved& reserved,
                                            Step& step, const shop::payment::Payment& payment) override {
    const std::vector<std::string> parameters{reserved.order_id()};
    static_cast<void>(step.sql("INSERT INTO public.booked (order_id) VALUES ($1)", parameters));
    return right_.capture(reserved, step, payment);
  }

 private:
  shop::payment::PaymentService right_;
};

/// Of an order that is paid and sent.
Case paid() {
  shop::payment::PaymentService payment;
  const auto shop = shop::record_shop(payment, 4);
  Case one;
  one.mutable_header()->set_saga_id(shop.sagas[3]);
  for (const auto& event : shop.events)
    if (event.saga_id == shop.sagas[3]) *one.add_event() = casefile::to_recorded(event);
  return one;
}

class ScratchDatabase : public ::testing::Test {
 protected:
  void execute(const std::string& statement) const { static_cast<void>(ask(statement)); }
  [[nodiscard]] pqxx::result ask(const std::string& statement) const {
    pqxx::connection connection(database_.owner_url());
    pqxx::nontransaction work(connection);
    return work.exec(statement);
  }
  [[nodiscard]] Scratch copies() const {
    postgres::PostgresSettings settings;
    settings.url = database_.owner_url();
    settings.application_name = "test";
    settings.connections = 1;
    const auto copies = std::make_shared<postgres::ScratchCopies>(settings);
    return [copies] { return copies->next(); };
  }
  [[nodiscard]] std::string left_over() const {
    return ask("SELECT count(*) FROM pg_database WHERE datname LIKE 'scratch%'")[0][0].as<std::string>();
  }

  support::TemporaryDatabase database_;
};

TEST_F(ScratchDatabase, SaysWhatMemorySaysAndKeepsNothing) {
  shop::payment::PaymentService payment;
  const auto one = paid();
  const auto in_memory = Rerunner(payment).run(one);
  EXPECT_FALSE(casefile::has_findings(in_memory)) << casefile::as_text(in_memory);
  {
    Rerunner rerunner(payment, {}, copies());
    for (int i = 0; i < 2; ++i) EXPECT_EQ(casefile::to_json(rerunner.run(one)), casefile::to_json(in_memory));
  }
  EXPECT_EQ(left_over(), "0");
  EXPECT_EQ(ask("SELECT count(*) FROM quadrille.events")[0][0].as<int>(), 0);
}

TEST_F(ScratchDatabase, CarriesOutWhatStepsWriteToTablesOfTheirOwn) {
  const auto one = paid();
  Booking booking;
  EXPECT_FALSE(casefile::has_findings(Rerunner(booking).run(one))) << "in memory there are no tables";
  const auto without = Rerunner(booking, {}, copies()).run(one);
  EXPECT_TRUE(casefile::has_findings(without));
  EXPECT_NE(casefile::as_text(without).find("booked"), std::string::npos) << casefile::as_text(without);
  execute("CREATE TABLE public.booked (order_id text PRIMARY KEY)");
  Rerunner rerunner(booking, {}, copies());
  for (int i = 0; i < 2; ++i) {  // a second time in the same table would break its key
    const auto with = rerunner.run(one);
    EXPECT_FALSE(casefile::has_findings(with)) << casefile::as_text(with);
  }
}

}  // namespace
}  // namespace quadrille::rerun
