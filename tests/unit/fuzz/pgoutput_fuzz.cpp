// What comes through a replication connection -> entries to publish. An input is a sequence of frames, each with its
// length before it in two bytes.
#include "postgres/replication/event_rows.hpp"
#include "postgres/replication/frame.hpp"
#include "postgres/replication/pgoutput.hpp"
#include "quadrille/error.hpp"
#include "unit/fuzz/promise.hpp"

#include <algorithm>
#include <cstdint>

using namespace quadrille;
using namespace quadrille::postgres;

namespace {

void take(std::string_view frame, EventRows& rows) {
  const auto parsed = parse_frame(frame);
  const auto* data = std::get_if<LogData>(&parsed);
  if (data == nullptr) return;
  const auto message = pgoutput::parse(data->message);
  if (const auto* relation = std::get_if<pgoutput::Relation>(&message)) rows.describe(*relation);
  if (const auto* insert = std::get_if<pgoutput::Insert>(&message)) static_cast<void>(rows.entry(*insert));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  EventRows rows;
  while (rest.size() > 2) {
    const auto length = std::min<std::size_t>(ByteReader(rest).u16(), rest.size() - 2);
    try {
      take(rest.substr(2, length), rows);
    } catch (const Error& error) {
      fuzz::expect(error.disposition() != Disposition::park, "a broken stream is begun anew, or stops the relay");
    }
    rest.remove_prefix(2 + length);
  }
  return 0;
}
