#include "runtime/control/registrar.hpp"

#include "support/payment_bench.hpp"
#include "support/scripted_broker.hpp"

#include <gtest/gtest.h>

#include <atomic>

namespace quadrille {
namespace {

class RegistrarTest : public PaymentBench {};

TEST_F(RegistrarTest, TriesAgainSoonWhereTheRegistryIsBeingMade) {
  const runtime::Part part(payment_);
  const telemetry::Log log("payment", telemetry::Level::off, telemetry::Format::text);
  support::ScriptedBroker broker;
  std::atomic<int> asked = 0;
  broker.answer = [&](const Message&) { return ++asked > 3 ? Published::stored : Published::unknown; };
  const runtime::Registrar registrar(part, broker, log, "payment-1");
  EXPECT_TRUE(eventually([&] { return asked > 3; }));
}

}  // namespace
}  // namespace quadrille
