#include "diagrams/report/picture_store.hpp"

#include "recordings/traffic/base64.hpp"

#include <nlohmann/json.hpp>

#include <stdexcept>
#include <zlib.h>

namespace quadrille::report {

std::size_t PictureStore::add(const graph::Drawing& drawing) {
  constexpr std::size_t chunk_bytes = 500'000;
  auto svg = graph::as_svg(drawing, graph::Style::bare);
  if (svg == previous_) return count_ - 1;
  if (open_.size() > chunk_bytes) close_chunk();
  open_ += svg;
  open_ += '\0';
  previous_ = std::move(svg);
  return count_++;
}

void PictureStore::close_chunk() {
  auto size = compressBound(open_.size());
  std::string packed(size, '\0');
  if (compress(reinterpret_cast<Bytef*>(packed.data()), &size, reinterpret_cast<const Bytef*>(open_.data()),
               open_.size()) != Z_OK)
    throw std::runtime_error("out of memory while compressing the report's pictures");
  packed.resize(size);
  chunks_.emplace_back(first_open_, traffic::to_base64(packed));
  open_.clear();
  first_open_ = count_;
}

nlohmann::ordered_json PictureStore::finish() {
  if (!open_.empty()) close_chunk();
  auto list = nlohmann::ordered_json::array();
  for (const auto& [first, data] : chunks_) list.push_back({{"first", first}, {"data", data}});
  return list;
}

}  // namespace quadrille::report
