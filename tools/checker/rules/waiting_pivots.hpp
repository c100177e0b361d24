#pragma once

#include "checker/rules.hpp"

namespace quadrille::checker {

/// QDR163: a saga is cancelled during the wait of its pivot only by a rival's decision, and with `late_success`.
void check_waiting_pivots(const Context& context, const SagaFlow& saga);

}  // namespace quadrille::checker
