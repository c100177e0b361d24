#pragma once

namespace quadrille::deploy {

/// Returns in a child process with a session of its own. The calling process waits and exits with the child's code.
/// If it is interrupted or killed, the child can still undo or finish its work. Call it before any thread starts.
void continue_in_worker_process();

/// True in that child once the command was interrupted or killed.
[[nodiscard]] bool command_was_interrupted();

}  // namespace quadrille::deploy
