#pragma once

#include <string>

namespace quadrille::scaffold {

/// Where a project's image fetches the sources of this build. A member is empty if the build did not know it.
struct Origin {
  std::string git_url;
  std::string git_commit;
};

[[nodiscard]] Origin origin();

}  // namespace quadrille::scaffold
