#pragma once

#include "ports/store.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/steps/part.hpp"

#include <functional>

namespace quadrille::runtime {

/// Whether a cancel command has come before the saga's pivot, as far as its participant knows.
enum class Cancellation : std::uint8_t { undecided, in_time, too_late };

/// `step` has the option `cancels`.
[[nodiscard]] Cancellation cancellation_of(const Part& part, const contract::Step& step, Transaction& transaction,
                                           const std::string& key, const std::string& saga_id);

/// 410 if it is too late, and otherwise 200 with the key and the saga's id.
[[nodiscard]] http::Response cancel_response(Cancellation result, const std::string& key, const std::string& saga_id);

/// The answer to the client of an `accepted` cancel command: 200 in time, 410 too late, or 202 if the result is still
/// unknown after `timeout`, or when `give_up` returns true.
[[nodiscard]] http::Response await_cancellation(const Part& part, const contract::Step& step, Store& store,
                                                const http::Response& accepted, std::chrono::seconds timeout,
                                                const std::function<bool()>& give_up);

}  // namespace quadrille::runtime
