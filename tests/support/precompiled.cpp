// Gives tools/lint and editors a compile command for headers that only the precompiled header includes.
#include "setup/cmake/common_instances.hpp"
#include "setup/cmake/library_instances.hpp"
#include "support/common_assertions.hpp"
