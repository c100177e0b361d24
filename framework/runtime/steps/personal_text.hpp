#pragma once

#include "ports/store.hpp"
#include "runtime/steps/part.hpp"

#include <google/protobuf/message.h>

#include <set>
#include <string>

namespace quadrille::runtime {

/// The text with `(personal)` in place of what the message's fields of direct personal data hold, at any depth: texts,
/// and numbers of four digits or more. Errors of steps, of databases and of what they call like to repeat what they
/// were given, and are shown, logged and published.
[[nodiscard]] std::string without_personal(std::string text, const google::protobuf::Message& message);

/// The same for all events of these aggregates, because a step can take a value from its state.
[[nodiscard]] std::string without_personal(std::string text, const Part& part, Transaction& transaction,
                                           const std::set<std::string>& keys);

}  // namespace quadrille::runtime
