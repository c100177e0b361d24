#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <type_traits>
#include <unordered_map>
#include <utility>

namespace quadrille {

/// Remembers the values of at least the `most` keys that were put last, and of at most twice as many. Not thread-safe.
template <class Key, class Value>
class Recent {
 public:
  /// Values that are put with their size are forgotten sooner, so that all take about twice `most_bytes` at most.
  explicit Recent(std::size_t most, std::size_t most_bytes = SIZE_MAX) : most_(most), most_bytes_(most_bytes) {}

  /// nullptr where the key is not remembered; else valid until something is put.
  [[nodiscard]] const Value* find(const Key& key) const {
    for (const auto* each : {&young_, &old_})
      if (const auto found = each->find(key); found != each->end()) return &found->second.first;
    return nullptr;
  }
  void put(Key key, Value value, std::size_t bytes = 0) {
    static_cast<void>(take(key));
    young_.try_emplace(std::move(key), std::move(value), bytes);
    young_bytes_ += bytes;
    if (young_.size() < most_ && young_bytes_ < most_bytes_) return;
    old_ = std::exchange(young_, {});
    young_bytes_ = 0;
  }
  /// What is remembered of the key, and forgets it.
  [[nodiscard]] std::optional<Value> take(const Key& key) {
    for (auto* each : {&young_, &old_})
      if (auto found = each->extract(key)) {
        if (each == &young_) young_bytes_ -= found.mapped().second;
        return std::move(found.mapped().first);
      }
    return std::nullopt;
  }
  void clear() {
    young_bytes_ = 0;
    young_.clear();
    old_.clear();
  }

 private:
  std::size_t most_;
  std::size_t most_bytes_;
  std::size_t young_bytes_ = 0;
  using Entry = std::pair<Value, std::size_t>;
  std::conditional_t<std::is_default_constructible_v<std::hash<Key>>, std::unordered_map<Key, Entry>,
                     std::map<Key, Entry>>
      young_, old_;
};

}  // namespace quadrille
