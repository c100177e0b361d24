#pragma once

#include "diagrams/graph/drawing.hpp"

#include <nlohmann/json_fwd.hpp>

namespace quadrille::report {

/// The pictures of a report, as the command line draws them. A large system has thousands, so they are compressed in
/// chunks, and the page unpacks only the chunk that it needs.
class PictureStore {
 public:
  /// Returns the picture's number. A picture that equals the one before it is stored once.
  std::size_t add(const graph::Drawing& drawing);

  /// A list of {first, data}. `data` is Base64 of zlib of the pictures from number `first` on, each followed by NUL.
  [[nodiscard]] nlohmann::ordered_json finish();

 private:
  void close_chunk();

  std::vector<std::pair<std::size_t, std::string>> chunks_;
  std::string open_;
  std::string previous_;
  std::size_t first_open_ = 0;
  std::size_t count_ = 0;
};

}  // namespace quadrille::report
