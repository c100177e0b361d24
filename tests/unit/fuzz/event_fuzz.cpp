// A message from the broker -> what a participant does about it, to the commit, and what tools show of it.
#include "core/envelope.hpp"
#include "memory/memory_store.hpp"
#include "payment/payment_service.hpp"
#include "quadrille/error.hpp"
#include "replay/decode.hpp"
#include "runtime/work/event_handler.hpp"
#include "unit/fuzz/message_text.hpp"
#include "unit/fuzz/promise.hpp"
#include "unit/fuzz/quiet.hpp"

#include <cstdint>

using namespace quadrille;

namespace {

void decide(const Event& event) {
  static ::shop::payment::PaymentService payment;
  static const runtime::Part part(payment);
  static const telemetry::Log log("payment", telemetry::Level::off, telemetry::Format::text);
  static const SystemClock clock;
  const runtime::EventHandler handler(part, log);
  static_cast<void>(handler.targets(event));
  static_cast<void>(handler.shown("it failed", event));
  memory::MemoryStore store(clock);
  const auto transaction = store.begin();
  runtime::UnitOfWork unit(part, *transaction, {}, clock.now());
  part.check_origin(event);
  handler.handle(event, unit);
  unit.flush_last();
  transaction->commit();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  try {
    const auto event = to_event(fuzz::message_from({reinterpret_cast<const char*>(data), size}));
    const auto shown = replay::decode(event, *google::protobuf::DescriptorPool::generated_pool());
    static_cast<void>(shown.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::strict));
    decide(event);
  } catch (const Error& error) {
    fuzz::expect(error.disposition() != Disposition::stop, "no message stops a participant");
  }
  return 0;
}
