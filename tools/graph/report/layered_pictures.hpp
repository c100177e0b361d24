#pragma once

#include "graph/report/picture_store.hpp"

#include <future>
#include <optional>

namespace quadrille::report {

/// The pictures that need Graphviz. They are laid out in batches, while the caller draws the others.
class LayeredPictures {
 public:
  /// Each picture gets the caption.
  explicit LayeredPictures(std::vector<std::string> caption) : caption_(std::move(caption)) {}

  /// `place` is the JSON pointer at which the model gets the picture's number. It gets null if Graphviz fails on a
  /// picture that is not required.
  void add(std::string place, graph::Drawing drawing, bool required);
  /// Call it once, after the last add().
  void start();
  /// Throws std::runtime_error if Graphviz failed on a required picture.
  void finish(PictureStore& store, nlohmann::json& model);

 private:
  struct Request {
    std::string place;
    bool required = true;
  };
  using Layouts = std::vector<std::optional<graph::Layout>>;

  [[nodiscard]] Layouts lay_out_batch(std::size_t first, std::size_t count) const;

  std::vector<std::string> caption_;
  std::vector<graph::Drawing> drawings_;
  std::vector<Request> requests_;
  std::vector<std::future<Layouts>> workers_;  ///< last, so that they end before what they read
};

}  // namespace quadrille::report
