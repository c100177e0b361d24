#pragma once

#include <chrono>

namespace quadrille {

/// How long a provider remembers an idempotency key, as its documentation states: a duration, `never` or `for_ever`.
/// A call whose result is unknown is sent again only within that time. Afterwards it waits for an operator.
using KeyRetention = std::chrono::seconds;

/// The provider has no idempotency keys, or ignores them.
inline constexpr KeyRetention never = KeyRetention::zero();
/// The provider never forgets a key, or a repeated request does no harm.
inline constexpr KeyRetention for_ever = KeyRetention::max();

/// What only the author of a Step::call() knows about it.
struct CallOptions {
  KeyRetention keeps_keys = never;
};

}  // namespace quadrille
