// An installation has the header itself in this place.
#include "../../compat/include/quadrille/older_step.hpp"  // IWYU pragma: export
