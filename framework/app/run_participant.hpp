#pragma once

#include "quadrille/run.hpp"
#include "runtime/config/settings.hpp"

namespace quadrille::app {

/// What quadrille::run() does, for a participant that may be one of several in its program.
[[nodiscard]] int run_participant(int argc, char** argv, Participant& participant, const Edge& edge,
                                  const runtime::SettingsScope& scope);

}  // namespace quadrille::app
