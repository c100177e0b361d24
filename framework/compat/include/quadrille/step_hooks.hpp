#pragma once

// Replaced by quadrille/step.hpp.
#include "quadrille/step.hpp"  // IWYU pragma: export
