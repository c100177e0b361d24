#include "graph/report/picture_store.hpp"

#include "core/base64.hpp"
#include "graph/svg.hpp"

#include <nlohmann/json.hpp>

#include <stdexcept>
#include <zlib.h>

namespace quadrille::report {
namespace {

void append_varint(std::string& bytes, long value) {
  auto rest = static_cast<unsigned long>(value < 0 ? -2 * value - 1 : 2 * value);
  for (; rest >= 0x80U; rest >>= 7U) bytes += static_cast<char>(rest | 0x80U);
  bytes += static_cast<char>(rest);
}

std::string packed(const std::string& bytes) {
  auto size = compressBound(bytes.size());
  std::string result(size, '\0');
  if (compress2(reinterpret_cast<Bytef*>(result.data()), &size, reinterpret_cast<const Bytef*>(bytes.data()),
                bytes.size(), Z_BEST_SPEED) != Z_OK)
    throw std::runtime_error("out of memory while compressing the report's pictures");
  result.resize(size);
  return to_base64(result);
}

}  // namespace

std::size_t PictureStore::add(const graph::Drawing& drawing, const graph::Layout& layout) {
  auto picture = graph::paint(drawing, layout, graph::Style::bare, pieces_);
  if (picture == previous_) return previous_number_;
  previous_number_ = lists_.size();
  append_varint(lists_, static_cast<long>(picture.size()));
  for (const auto& [piece, x, y] : picture)
    for (const long value : {static_cast<long>(piece), x, y}) append_varint(lists_, value);
  previous_ = std::move(picture);
  return previous_number_;
}

nlohmann::json PictureStore::finish() const {
  std::string markup;
  for (const auto& piece : pieces_.markup()) markup.append(piece).push_back('\0');
  return {{"pieces", packed(markup)}, {"lists", packed(lists_)}};
}

}  // namespace quadrille::report
