// Recorded traffic as lines of JSON, as others send it.
#include "replay/traffic/ndjson.hpp"
#include "unit/fuzz/promise.hpp"

#include <cstdint>
#include <sstream>
#include <stdexcept>
#include <vector>

using namespace quadrille;

namespace {

std::vector<Event> read(const std::string& lines) {
  std::istringstream input(lines);
  std::vector<Event> events;
  traffic::read_ndjson(input, "fuzzed", [&](const Event& event) { events.push_back(event); });
  return events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::vector<Event> events;
  try {
    events = read({reinterpret_cast<const char*>(data), size});
  } catch (const std::runtime_error&) {
    return 0;
  }
  for (const auto& event : events)
    fuzz::expect(read(traffic::to_ndjson(event)) == std::vector{event}, "what was read is what would be written");
  return 0;
}
