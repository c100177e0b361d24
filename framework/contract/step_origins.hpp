#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// Sets Step::origin of the steps that the options `timeout`, `cancel` and `or_waits` stand for. Programs, the contract
/// registry and case files hold only the expansion of these options, so this is the one place that recognises it.
void note_origins(Model& model);

}  // namespace quadrille::contract
