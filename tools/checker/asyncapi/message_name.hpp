#pragma once

#include <set>
#include <string>
#include <vector>

namespace quadrille::asyncapi {

/// What identifies a message across documents.
struct MessageName {
  std::string text;                  ///< `name`, `messageId`, key or title; empty if there is none
  bool declared = false;             ///< from `name` or `messageId`, and not just a key in this document
  bool nameless = false;             ///< the text is empty or, like SubscribeMessage, says nothing about the message
  std::set<std::string> spellings;   ///< comparable() of the text and of its other names
  const void* definition = nullptr;  ///< equal for documents that refer to the same definition

  /// Two names can be the same only if they have one of these in common.
  [[nodiscard]] std::set<std::string> search_keys() const;
  [[nodiscard]] bool is_same(const MessageName& other) const;
};

/// The words of a name or a sentence, in lower case: onOrderPlaced has three.
[[nodiscard]] std::vector<std::string> split_words(const std::string& text);

/// Makes OrderPlaced, order_placed and order.placed equal.
[[nodiscard]] std::string comparable(const std::string& name);

/// Drops the package of shop.v1.OrderPlaced, but leaves order.placed and order.placed.V1 whole.
[[nodiscard]] std::string without_package(const std::string& name);

/// Whether a name only says that something is a message, as `event` and `publish.message` do.
[[nodiscard]] bool is_generic(const std::string& name);

}  // namespace quadrille::asyncapi
