#pragma once

#include "quadrille/error.hpp"
#include "quadrille/step.hpp"

#include <string>
#include <string_view>

/// Calls of a step to the outside, which no transaction covers: a card network, a carrier, a mail.
namespace quadrille {

/// Thrown by a step whose call was not answered in time. Whether it has happened is unknown: it is neither done nor
/// failed, so nothing is said and nothing undone because of it. The step runs again with the same idempotency_key(), by
/// which the other side tells what became of the call, or does it once.
class Unknown final : public Error {
 public:
  explicit Unknown(const std::string& call)
      : Error(Disposition::retry, "unknown: " + call + " was not answered, and may have happened") {}
};

/// The idempotency key of the first call in the latest run of another step of this saga, by its rpc name. Step::calls()
/// returns all of its calls.
[[nodiscard]] inline std::string key_of_call(const Step& compensation, std::string_view step) {
  compensation.admission().must_ask_for_calls = false;
  static_cast<void>(compensation.idempotency_key());  // where outside calls are refused, in a rerun, this one is too
  return compensation.find_call_key(step);
}

}  // namespace quadrille
