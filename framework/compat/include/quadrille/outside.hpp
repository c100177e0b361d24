#pragma once

#include "quadrille/error.hpp"  // IWYU pragma: export
#include "quadrille/step.hpp"

#include <string>
#include <string_view>

namespace quadrille {

QUADRILLE_BEGIN_OLDER_CODE
/// The idempotency key of the first call in the latest run of another step of this saga, by its rpc name.
QUADRILLE_REPLACED_BY("the provider's id in the event that the compensation undoes")
[[nodiscard]] inline std::string key_of_call(const Step& compensation, std::string_view step) {
  if (auto* older = Step::older_functions(compensation)) older->asks_for_calls();
  static_cast<void>(compensation.idempotency_key());  // where outside calls are refused, in a rerun, this one is too
  return compensation.find_call_key(step);
}
QUADRILLE_END_OLDER_CODE

}  // namespace quadrille
