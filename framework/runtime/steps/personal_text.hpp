#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace quadrille::runtime {

/// The text with `(personal)` in place of what the message's fields of direct personal data hold, at any depth: texts,
/// and numbers of four digits or more. Errors of steps, of databases and of what they call like to repeat what they
/// were given, and are shown, logged and published.
[[nodiscard]] std::string without_personal(std::string text, const google::protobuf::Message& message);

}  // namespace quadrille::runtime
