// An installation has the header itself in this place.
#include "../../compat/include/quadrille/step_hooks.hpp"  // IWYU pragma: export
