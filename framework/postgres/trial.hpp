#pragma once

#include "ports/row_locks.hpp"
#include "postgres/session.hpp"
#include "quadrille/sql.hpp"

/// A trial runs statements of a step under a savepoint, to learn what they do.
namespace quadrille::postgres {

inline constexpr const char* begin_trial = "SAVEPOINT quadrille_trial";
inline constexpr const char* end_trial = "RELEASE quadrille_trial";

/// A command that runs under the step's role and settings.
[[nodiscard]] inline Command within_step(const SqlCommand& sql) {
  return {.text = sql.text, .parameters = {sql.parameters.begin(), sql.parameters.end()}, .of_step = true};
}

/// The same for a fixed text, which is prepared.
[[nodiscard]] inline Command within_step(const char* text, ParameterList parameters = {}) {
  return {.text = text, .parameters = std::move(parameters), .of_step = true, .recurs = true};
}

inline void undo_trial(Session& session) {
  session.run_all({{.text = "ROLLBACK TO quadrille_trial", .of_step = true}, {.text = end_trial, .of_step = true}});
}

/// Runs `work` in a trial that is undone, and ends it early if the server rejects a statement or its data.
inline void rehearse(Session& session, const std::function<void()>& work) {
  session.run(within_step(begin_trial));
  try {
    work();
  } catch (const Error& error) {
    if (dynamic_cast<const SqlError*>(&error) == nullptr && error.disposition() != Disposition::stop) throw;
  }
  undo_trial(session);
}

}  // namespace quadrille::postgres
