#include "replay/casefile/case_file.hpp"

#include "core/sha256.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace quadrille::casefile {
namespace {

constexpr std::string_view magic = "QDRCASE";
constexpr char version = '1';
constexpr std::size_t length_bytes = 4;
constexpr std::size_t digits = 16;
/// No record is larger; a length above it is a damaged one, and nothing is allocated for it.
constexpr std::uint32_t largest = 256U << 20U;

std::string checksum(const std::string& bytes) { return sha256(bytes).substr(0, digits); }

void put(const v1::Record& record, std::ostream& output) {
  const auto bytes = record.SerializeAsString();
  for (std::size_t i = 0; i < length_bytes; ++i) output.put(static_cast<char>(bytes.size() >> (8U * i) & 0xffU));
  output << checksum(bytes) << bytes;
}

std::uint32_t number(const std::string& bytes) {
  std::uint32_t value = 0;
  for (std::size_t i = length_bytes; i-- > 0;) value = value << 8U | static_cast<unsigned char>(bytes[i]);
  return value;
}

}  // namespace

void write(const v1::Case& one, std::ostream& output) {
  output << magic << version;
  v1::Record record;
  *record.mutable_header() = one.header();
  put(record, output);
  for (const auto& event : one.event()) {
    *record.mutable_event() = event;
    put(record, output);
  }
  record.mutable_footer()->set_events(static_cast<std::uint32_t>(one.event_size()));
  put(record, output);
}

void Reader::fail(std::uint64_t offset, const std::string& what) const {
  std::string text = name_ + ": " + what + " at byte " + std::to_string(offset);
  if (reading_.has_header())
    text += "; " + std::to_string(reading_.event_size()) + " events of saga " + reading_.header().saga_id() +
            " before it are intact";
  throw BadFile(text, reading_);
}

std::string Reader::take(std::size_t bytes, const std::string& part) {
  constexpr std::size_t piece = 1U << 20U;  // a damaged length gets no more memory than there are bytes behind it
  std::string taken;
  while (taken.size() < bytes) {
    const auto before = taken.size();
    taken.resize(std::min(bytes, before + piece));
    input_.read(taken.data() + before, static_cast<std::streamsize>(taken.size() - before));
    const auto got = before + static_cast<std::size_t>(input_.gcount());
    if (got < taken.size())
      fail(offset_ + got, "ends in the middle of " + part + ", " + std::to_string(bytes - got) + " bytes are missing,");
  }
  offset_ += bytes;
  return taken;
}

v1::Record Reader::record() {
  const auto begin = offset_;
  const auto part =
      reading_.has_header() ? "record " + std::to_string(reading_.event_size() + 2) : std::string("the header");
  const auto size = number(take(length_bytes, part));
  if (size > largest) fail(begin, "is damaged: " + part + " declares a size of " + std::to_string(size) + " bytes,");
  const auto expected = take(digits, part);
  const auto bytes = take(size, part);
  if (checksum(bytes) != expected) fail(begin, "is damaged: the checksum of " + part + " does not match,");
  v1::Record record;
  if (!record.ParseFromString(bytes)) fail(begin, "contains an unknown record type,");
  return record;
}

std::optional<v1::Case> Reader::next() {
  reading_.Clear();
  if (input_.peek() == std::istream::traits_type::eof()) {
    if (offset_ == 0) fail(0, "is empty (at least one case is required),");
    if (more_)
      fail(offset_, "lacks cases: it ends after " + std::to_string(cases_) +
                        ", but more were written; the next one is expected");
    return std::nullopt;
  }
  const auto begin = offset_;
  const auto first = take(magic.size() + 1, "the file signature");
  if (!first.starts_with(magic)) fail(begin, "is not a case file, which begins with " + std::string(magic) + ",");
  if (first.back() != version)
    fail(begin, std::string("is a case file of format ") + first.back() + ", this program reads format " + version +
                    ": use a newer one,");
  for (;;) {
    const auto at = offset_;
    auto next = record();
    if (next.has_header() == reading_.has_header()) fail(at, "has a missing or repeated header");
    if (next.has_header()) {
      ++cases_;
      more_ = next.header().more();
      next.mutable_header()->clear_more();
      *reading_.mutable_header() = std::move(*next.mutable_header());
    } else if (next.has_event()) {
      *reading_.add_event() = std::move(*next.mutable_event());
    } else {
      if (next.footer().events() != static_cast<std::uint32_t>(reading_.event_size()))
        fail(at, "lacks events: its footer counts " + std::to_string(next.footer().events()) + ",");
      return std::exchange(reading_, {});
    }
  }
}

}  // namespace quadrille::casefile
