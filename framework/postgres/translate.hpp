#pragma once

#include "quadrille/error.hpp"

#include <exception>
#include <string>
#include <string_view>

namespace quadrille::postgres {

/// What the caller does after an SQLSTATE (appendix A of PostgreSQL's manual). Empty state: no answer, connection lost.
[[nodiscard]] Disposition disposition_of(const std::string& sqlstate);

/// False for the errors of the server, the set-up and the transaction. A function may raise a state of its own.
[[nodiscard]] bool rejects_data(std::string_view sqlstate);

/// Who has to look at it.
[[nodiscard]] ReasonClass reason_class_of(const std::string& sqlstate);

/// `doing` begins the sentence: "append events". Empty state: the connection is lost. Of the server's text only the
/// first line is kept: the rest is the statement and the place in it.
[[nodiscard]] Error failure_of(const char* doing, const std::string& sqlstate, const std::string& text);

/// The same for the data of a step's statement, which says nothing about the set-up.
[[nodiscard]] Error rejection_of(const char* doing, const std::string& sqlstate, const std::string& text);

/// A wrong statement is the fault of its step, and not of the whole set-up: its message waits, and the others go on.
/// Called while `error` is handled.
[[nodiscard]] std::exception_ptr as_fault_of_step(const Error& error, std::string_view statement);

/// `quadrille migrate` restores only the framework's privileges. If `statement` was denied access to the participant's
/// own object, this replaces that advice in `error` with a GRANT.
[[nodiscard]] std::string with_grant_advice(std::string error, std::string_view statement);

}  // namespace quadrille::postgres
