#pragma once

#include <string>
#include <string_view>

namespace quadrille::contract {

/// GiveUp -> give_up
[[nodiscard]] std::string snake_case(const std::string& rpc);

/// front_desk -> FrontDesk
[[nodiscard]] std::string camel_case(const std::string& snake);

/// Of C++.
[[nodiscard]] bool is_keyword(const std::string& word);

/// What the generated C++ class calls the step of an rpc: GiveUp -> give_up, and `register_` where the plain word is
/// one of the language's or the class's own.
[[nodiscard]] std::string step_function(const std::string& rpc);

/// How C++ writes a package, or a message that is in no other: shop.order.v1.OrderPlaced ->
/// shop::order::v1::OrderPlaced.
[[nodiscard]] std::string cpp_scope(const std::string& proto_name);

/// Whether a file of this name can be named by an `#include`, which knows no escapes: a quote or a new line in it would
/// end it, and what follows would be code. Descriptors may come from anybody.
[[nodiscard]] bool can_be_included(std::string_view file);

/// Any text as a C++ string literal, in its quotes.
[[nodiscard]] std::string cpp_literal(std::string_view text);

}  // namespace quadrille::contract
