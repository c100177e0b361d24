// Archives as others send them. Their frames have checksums, which no mutation would get past: so an input is what is
// in the frames, and they are packed around it. Records up to the first that is none, then a directory and one page of
// the index, each with its length before it in two bytes.
#include "replay/archive/archive.hpp"
#include "replay/archive/scan.hpp"
#include "unit/fuzz/memory_file.hpp"
#include "unit/fuzz/quiet.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

using namespace quadrille;
using namespace quadrille::archive;

namespace {

std::string_view take_part(std::string_view& rest) {
  if (rest.size() < 2) return {};
  const auto wanted = static_cast<unsigned char>(rest[0]) | static_cast<unsigned>(static_cast<unsigned char>(rest[1]))
                                                                << 8U;
  const auto length = std::min<std::size_t>(wanted, rest.size() - 2);
  const auto part = rest.substr(2, length);
  rest.remove_prefix(2 + length);
  return part;
}

std::string packed(std::string_view rest) {
  const auto records = take_part(rest);
  const auto told = take_part(rest);
  const auto page = take_part(rest);
  Packer packer;
  casefile::v1::Entry header;
  header.mutable_header()->set_format(1);
  std::string first;
  put_record(first, header);
  casefile::v1::Directory directory;
  if (directory.ParseFromArray(told.data(), static_cast<int>(told.size())) && directory.page_size() > 0)
    directory.mutable_page(0)->set_crc(crc(page));
  const std::array frames{packer.pack(first), packer.pack(records), skippable(page_magic, page),
                          skippable(directory_magic, packer.pack(directory.SerializeAsString()))};
  std::string file;
  std::string seek_table;
  for (const auto& frame : frames) {
    file += frame;
    put_32(seek_table, static_cast<std::uint32_t>(frame.size()));
    put_32(seek_table, 0);
  }
  put_32(seek_table, frames.size());
  seek_table += '\0';
  put_32(seek_table, seekable_magic);
  return file + skippable(seek_table_magic, seek_table);
}

void read(std::string_view bytes) {
  const fuzz::MemoryFile file(bytes);
  static_cast<void>(scan(file.path(), [](const Event&) {}));
  try {
    const Archive archive(file.path());
    archive.read({}, [](const Event&) {});
    static_cast<void>(archive.stream({"thing", "1"}));
    static_cast<void>(archive.saga("saga-1"));
  } catch (const BadArchive&) {
    return;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  read(bytes);
  read(packed(bytes));
  return 0;
}
