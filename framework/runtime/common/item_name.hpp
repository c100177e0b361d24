#pragma once

#include <string>
#include <string_view>

namespace quadrille::runtime {

/// The parts of WaitingMessage::item. They are empty for a message that is no item.
struct ItemName {
  std::string_view fan_out;
  std::string_view number;
  std::string_view key;  ///< index_key() of its aggregate's key

  /// The result refers to `text`.
  [[nodiscard]] static ItemName of(std::string_view text) {
    const auto first = text.find(' ');
    const auto second = text.find(' ', first + 1);
    if (second == std::string_view::npos) return {};
    return {text.substr(0, first), text.substr(first + 1, second - first - 1), text.substr(second + 1)};
  }
  [[nodiscard]] std::string text() const {
    return std::string(fan_out) + " " + std::string(number) + " " + std::string(key);
  }
  /// Later events inherit the number of the item that caused them, and keep their order.
  [[nodiscard]] bool may_overtake(const ItemName& other) const {
    return fan_out == other.fan_out && number != other.number && key != other.key;
  }
};

}  // namespace quadrille::runtime
