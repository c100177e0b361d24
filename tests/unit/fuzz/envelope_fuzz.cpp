// Headers of whatever comes from the broker -> Event, and back.
#include "core/envelope.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "unit/fuzz/message_text.hpp"
#include "unit/fuzz/promise.hpp"

#include <cstdint>

using namespace quadrille;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto message = fuzz::message_from({reinterpret_cast<const char*>(data), size});
  Event event;
  try {
    event = to_event(message);
  } catch (const Error& error) {
    fuzz::expect(error.disposition() == Disposition::park, "a message that cannot be read is parked");
    return 0;
  }
  for (const auto* text : {&event.id, &event.type, &event.source, &event.subject, &event.stream.category,
                           &event.stream.key, &event.saga_id, &event.causation_id, &event.contract, &event.traceparent})
    fuzz::expect(is_text(*text), "a database can hold what was read");
  fuzz::expect(to_event(to_message(event)) == event, "what was read is what would be written");
  return 0;
}
