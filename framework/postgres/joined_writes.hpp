#pragma once

#include "postgres/connection.hpp"

#include <functional>

namespace quadrille::postgres {

/// A command whose answer nobody waits for.
struct LaterCommand {
  Command command;
  std::function<void(const Rows&)> answered;
};

/// Replaces neighbours whose effect is Statement::Effect::joins by one statement, which costs the server less. They do
/// not see each other's rows, so each has a table of its own and no WITH. At most one is a SELECT with an answer.
/// A parameter that they pass alone to unnest() must have no other use.
void join_writes(std::vector<LaterCommand>& commands);

}  // namespace quadrille::postgres
