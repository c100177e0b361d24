#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <stdexcept>
#include <string>
#include <type_traits>

namespace quadrille {

/// A result of Step::outside() that can be recorded for replay: a string, a number, a bool or a Protobuf message.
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

template <Recordable Answer>
Answer decode_answer(const std::string& bytes) {
  if constexpr (std::same_as<Answer, std::string>) {
    return bytes;
  } else if constexpr (std::is_arithmetic_v<Answer>) {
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
