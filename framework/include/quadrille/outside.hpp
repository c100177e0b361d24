// An installation has the header itself in this place.
#include "../../compat/include/quadrille/outside.hpp"  // IWYU pragma: export
