#pragma once

#include "checker/asyncapi/route.hpp"

#include <cstdint>
#include <set>

namespace quadrille::asyncapi {

/// A byte of an address, or a gap that stands for several.
struct Symbol {
  enum class Kind : std::uint8_t {
    byte,
    character,     ///< any one byte
    part,          ///< a parameter inside a segment: plain text, or one other such parameter
    segment,       ///< one or more symbols up to the separator
    segment_rest,  ///< the same, or nothing
    text,          ///< one or more symbols of any kind
    anything,      ///< the same, or nothing
  };
  Kind kind = Kind::byte;
  char value = 0;  ///< the byte, or the separator that ends the gap

  bool operator==(const Symbol&) const = default;
};

/// The addresses that a route stands for under the rules of its protocol.
struct AddressPattern {
  explicit AddressPattern(const Route& route);

  std::vector<std::vector<Symbol>> forms;  ///< alternatives; none for an unknown address
  bool has_wildcard = false;
  bool only_parameters = false;  ///< such as {queue}, which says nothing about the real address
};

/// Patterns that share their beginnings, so that two sets are compared in one walk instead of pair by pair.
class PatternSet {
 public:
  void add(const AddressPattern& pattern, std::size_t id);
  /// The ids of the patterns, here and in `other`, that have an address in common.
  [[nodiscard]] std::set<std::pair<std::size_t, std::size_t>> overlaps(const PatternSet& other) const;

 private:
  class Walk;
  using Index = std::uint32_t;
  struct Branch {
    Symbol symbol;
    Index first_child = 0;  ///< 0 for none, because the root is nobody's child
    Index next_sibling = 0;
  };
  std::vector<Branch> branches_ = std::vector<Branch>(1);
  std::map<Index, std::vector<std::size_t>> ends_;
};

}  // namespace quadrille::asyncapi
