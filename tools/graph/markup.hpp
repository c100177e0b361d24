#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

/// SVG is made of pieces of markup that can stand anywhere, such as a node. The thousands of pictures in a report
/// share their pieces, so each is drawn and stored once.
namespace quadrille::graph {

/// Coordinates within a piece: the byte 1 for x or 2 for y, which escaped text cannot contain, and tenths of a pixel.
[[nodiscard]] std::string x_at(double x);
[[nodiscard]] std::string y_at(double y);
[[nodiscard]] std::string point_at(double x, double y);

[[nodiscard]] long tenths(double pixels);

struct PlacedPiece {
  std::uint32_t piece = 0;
  long x = 0;  ///< tenths of a pixel, added to the piece's coordinates
  long y = 0;

  bool operator==(const PlacedPiece&) const = default;
};

class Pieces {
 public:
  /// The number of the piece that `draw` returns. It is called only for a new combination of `inputs`, which are texts,
  /// numbers and lists of these. They must determine the piece, and the first must name its kind.
  template <class Draw, class... Inputs>
  std::uint32_t get(const Draw& draw, const Inputs&... inputs) {
    key_.clear();
    (add_to_key(inputs), ...);
    if (const auto found = numbers_.find(key_); found != numbers_.end()) return found->second;
    markup_.push_back(draw());
    return numbers_[key_] = static_cast<std::uint32_t>(markup_.size() - 1);
  }

  [[nodiscard]] const std::vector<std::string>& markup() const { return markup_; }

  /// The pieces one after the other, each moved to its place.
  [[nodiscard]] std::string join(const std::vector<PlacedPiece>& picture) const;

 private:
  void add_to_key(long value) { key_.append(reinterpret_cast<const char*>(&value), sizeof value); }
  void add_to_key(std::string_view text) {
    add_to_key(static_cast<long>(text.size()));
    key_ += text;
  }
  template <class Item>
  void add_to_key(const std::vector<Item>& items) {
    add_to_key(static_cast<long>(items.size()));
    for (const auto& item : items) add_to_key(item);
  }

  std::string key_;
  std::unordered_map<std::string, std::uint32_t> numbers_;
  std::vector<std::string> markup_;
};

}  // namespace quadrille::graph
