#include "scaffold/origin.hpp"

namespace quadrille::scaffold {

Origin origin() { return {.git_url = QUADRILLE_GIT_URL, .git_commit = QUADRILLE_GIT_COMMIT}; }

}  // namespace quadrille::scaffold
