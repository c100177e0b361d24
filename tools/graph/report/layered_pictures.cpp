#include "graph/report/layered_pictures.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <stdexcept>
#include <thread>

namespace quadrille::report {
namespace {

constexpr std::size_t drawings_per_batch = 64;

}  // namespace

void LayeredPictures::add(std::string place, graph::Drawing drawing, bool required) {
  drawing.caption = caption_;
  drawings_.push_back(std::move(drawing));
  requests_.push_back({std::move(place), required});
}

LayeredPictures::Layouts LayeredPictures::lay_out_batch(std::size_t first, std::size_t count) const {
  Layouts layouts;
  try {
    for (auto& layout : graph::lay_out_all(std::span(drawings_).subspan(first, count)))
      layouts.emplace_back(std::move(layout));
  } catch (const std::runtime_error&) {
    if (count == 1 && requests_[first].required) throw;
    if (count == 1) return Layouts(1);
    // One drawing fails its whole batch.
    for (std::size_t i = first; i < first + count; ++i) layouts.push_back(std::move(lay_out_batch(i, 1).front()));
  }
  return layouts;
}

void LayeredPictures::start() {
  // The batches do not depend on the number of cores, so every machine writes the same report.
  const std::size_t batches = (drawings_.size() + drawings_per_batch - 1) / drawings_per_batch;
  const std::size_t workers = std::min<std::size_t>(batches, std::clamp(std::thread::hardware_concurrency(), 1U, 8U));
  for (std::size_t worker = 0; worker < workers; ++worker)
    workers_.push_back(std::async(std::launch::async, [this, worker, workers, batches] {
      Layouts layouts;
      for (auto batch = batches * worker / workers; batch < batches * (worker + 1) / workers; ++batch) {
        const auto first = batch * drawings_per_batch;
        for (auto& layout : lay_out_batch(first, std::min(drawings_per_batch, drawings_.size() - first)))
          layouts.push_back(std::move(layout));
      }
      return layouts;
    }));
}

void LayeredPictures::finish(PictureStore& store, nlohmann::json& model) {
  std::size_t next = 0;
  for (auto& worker : workers_)
    for (const auto& layout : worker.get()) {
      auto& number = model[nlohmann::json::json_pointer(requests_[next].place)];
      if (layout) number = store.add(drawings_[next], *layout);
      ++next;
    }
}

}  // namespace quadrille::report
