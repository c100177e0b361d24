// An installation has the header itself in this place.
#include "../../compat/include/quadrille/generated.hpp"  // IWYU pragma: export
