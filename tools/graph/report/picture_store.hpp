#pragma once

#include "graph/layout.hpp"
#include "graph/markup.hpp"

#include <nlohmann/json_fwd.hpp>

namespace quadrille::report {

/// The pictures of a report, as the command line draws them. A large system has tens of thousands, which show the same
/// nodes and edges again and again. So each piece of markup is stored once, and a picture lists where its pieces stand.
class PictureStore {
 public:
  /// Returns the picture's number. A picture that equals the one before it is stored once.
  std::size_t add(const graph::Drawing& drawing, const graph::Layout& layout);

  /// {pieces, lists}, both as Base64 of zlib. `pieces` is the markup, each piece followed by NUL. `lists` consists of
  /// zigzag varints, as in Protobuf: for each picture the number of its pieces, then the index, x and y of each. A
  /// picture's number is its offset there.
  [[nodiscard]] nlohmann::json finish() const;

 private:
  graph::Pieces pieces_;
  std::string lists_;
  std::vector<graph::PlacedPiece> previous_;
  std::size_t previous_number_ = 0;
};

}  // namespace quadrille::report
