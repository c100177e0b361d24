#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

[[nodiscard]] bool is_running(const Database& database);

/// A step that began before an erasure still has the values in its state or its message, and an instance keeps them in
/// memory for a while. Waits for that time, and then until these keys and those of the events' steps were free once.
void await_running_steps(const Deployment& deployment, const std::set<std::string>& keys, const Texts& event_ids);

}  // namespace quadrille::recover
