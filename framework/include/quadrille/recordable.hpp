#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <stdexcept>
#include <string>
#include <type_traits>

namespace quadrille {

/// The answer of an outside call that can be recorded for replay: a string, a number, a bool or a Protobuf message.
template <class Answer>
concept Recordable = std::same_as<Answer, std::remove_cvref_t<Answer>> &&
                     (std::same_as<Answer, std::string> || std::is_arithmetic_v<Answer> ||
                      requires(Answer& message) { message.ParseFromString(message.SerializeAsString()); });

/// @cond
namespace detail {

template <Recordable Answer>
std::string encode_answer(const Answer& answer) {
  if constexpr (std::same_as<Answer, std::string>) {
    return answer;
  } else if constexpr (std::is_arithmetic_v<Answer>) {
    std::array<char, 64> text{};
    return {text.data(), std::to_chars(text.data(), text.data() + text.size(), +answer).ptr};
  } else {
    return answer.SerializeAsString();
  }
}

/// Stored with a call, so that an operator's answer can be checked. A message is named with a leading dot.
template <class Answer>
std::string answer_type() {
  if constexpr (std::same_as<Answer, bool>)
    return "bool";
  else if constexpr (std::is_integral_v<Answer>)
    return (std::is_signed_v<Answer> ? "int" : "uint") + std::to_string(8 * sizeof(Answer));
  else if constexpr (std::is_floating_point_v<Answer>)
    return "double";
  else if constexpr (requires { Answer::descriptor()->full_name(); })
    return "." + std::string(Answer::descriptor()->full_name());
  else
    return "string";
}

template <Recordable Answer>
Answer decode_answer(const std::string& bytes) {
  if constexpr (std::same_as<Answer, std::string>) {
    return bytes;
  } else if constexpr (std::is_arithmetic_v<Answer>) {
    if (std::same_as<Answer, bool> && (bytes == "true" || bytes == "false")) return bytes == "true";
    auto number = +Answer{};
    const auto* end = bytes.data() + bytes.size();
    const auto read = std::from_chars(bytes.data(), end, number);
    if (read.ec == std::errc() && read.ptr == end) return static_cast<Answer>(number);
  } else {
    if (Answer message; message.ParseFromString(bytes)) return message;
  }
  throw std::runtime_error("the recorded answer of an outside call has another type than the step expects");
}

}  // namespace detail
/// @endcond

}  // namespace quadrille
