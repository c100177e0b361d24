// The audit that every suite trusts: a sound shop passes it, and each way of losing, doubling or reordering that is
// done to the databases behind its back is named.
#include "system/sagas/shop_fixture.hpp"

#include <gmock/gmock.h>
#include <pqxx/pqxx>

namespace quadrille {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

struct Damage {
  std::string participant;
  std::string statement;
  std::string complaint;  ///< part of what the audit says of it
};

const std::vector<Damage> damages{
    {"shipping",
     "UPDATE quadrille.events SET version = version + 5 WHERE position = (SELECT max(position) FROM quadrille.events)",
     "shipping has 1 events whose position does not match their version"},
    {"payment", "INSERT INTO quadrille.outbox (position) VALUES (1)", "payment has 1 rows left in outbox"},
    {"payment", "UPDATE quadrille.quantities SET total = total + 1 WHERE resource = 'account/ada'", "should be"},
    {"shipping", "UPDATE quadrille.applied SET version = version - 1", "shipping has applied version"},
    {"payment",
     "INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
     "contract, traceparent, payload) SELECT gen_random_uuid(), type, source, subject, category, key, version + 100, "
     "saga_id, causation_id, hops, contract, traceparent, payload FROM quadrille.events "
     "WHERE type LIKE '%.PaymentAuthorized' LIMIT 1",
     "payment has emitted shop.payment.v1.PaymentAuthorized 2 times for one cause"},
    {"payment",
     "INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
     "contract, traceparent, payload) SELECT gen_random_uuid(), 'shop.payment.v1.PaymentVoided', source, subject, "
     "category, key, version + 100, saga_id, '', hops, contract, traceparent, payload FROM quadrille.events "
     "WHERE type LIKE '%.PaymentCaptured' LIMIT 1",
     "was confirmed, and its payment voided"},
    {"inventory",
     "INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
     "contract, traceparent, payload) SELECT gen_random_uuid(), type, source, subject, category, key, version + 1, "
     "saga_id, causation_id, hops, contract, traceparent, payload FROM quadrille.events "
     "WHERE type LIKE '%.StockDispatched' LIMIT 1",
     "was dispatched 2 times"},
    {"payment", "DELETE FROM quadrille.events WHERE type LIKE '%.PaymentCaptured'", "was confirmed but not charged"},
    {"order", "DELETE FROM quadrille.events WHERE type LIKE '%.OrderPlaced'", " orders were accepted, 0 are recorded"},
    {"order", "DELETE FROM quadrille.events WHERE type LIKE '%.OrderRejected'", "has ended 0 times"},
};

class Audit : public ShopFixture {
 protected:
  [[nodiscard]] std::vector<std::string> run() { return shop::audit(system_, opening_, load_.orders()); }

  shop::Load load_{system_, opening_, 7};
};

TEST_F(Audit, NamesWhatIsDoneToASoundShop) {
  system_.start_all();
  system_.await_all_ready();
  load_.place(20);
  expect_sound(load_, std::chrono::seconds(60));
  system_.stop_services();
  auto complaints = run();
  for (const auto& damage : damages) {
    EXPECT_THAT(complaints, Not(Contains(HasSubstr(damage.complaint))));
    pqxx::connection connection(system_.owner_url(damage.participant));
    pqxx::nontransaction(connection).exec(damage.statement);
    complaints = run();
    EXPECT_THAT(complaints, Contains(HasSubstr(damage.complaint))) << damage.statement;
  }
}

}  // namespace
}  // namespace quadrille
