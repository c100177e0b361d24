// Case files as others send them: once as they are, and once with the checksums put right, which no mutation would get
// past.
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/case_file.hpp"
#include "unit/fuzz/promise.hpp"
#include "unit/fuzz/quiet.hpp"

#include <cstdint>
#include <sstream>

using namespace quadrille;
using casefile::v1::Case;

namespace {

std::vector<Case> read(const std::string& bytes) {
  std::istringstream input(bytes);
  casefile::Reader reader(input, "fuzzed");
  std::vector<Case> cases;
  while (auto one = reader.next()) {
    static_cast<void>(casefile::events_of(*one));
    cases.push_back(std::move(*one));
  }
  return cases;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  try {
    static_cast<void>(read(bytes));
  } catch (const casefile::BadFile& error) {
    static_cast<void>(casefile::events_of(error.whole()));
  }
  Case one;
  if (!one.ParseFromString(bytes)) return 0;
  one.mutable_header()->clear_more();
  std::ostringstream file;
  casefile::write(one, file);
  const auto cases = read(file.str());
  fuzz::expect(cases.size() == 1 && cases.front().event_size() == one.event_size(), "what was written is read again");
  return 0;
}
