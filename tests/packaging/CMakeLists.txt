quadrille_tests(packaging_tests IN system_test
  SOURCES checks_test.cpp setup_test.cpp tutorial_test.cpp first_use_test.cpp
  DEPS quadrille::embedded quadrille::validators nlohmann_json::nlohmann_json)
target_compile_definitions(packaging_tests PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}" QUADRILLE_BUILD_DIR="${PROJECT_BINARY_DIR}")
# What is installed has to be built.


# The projects that these tests build share one precompiled header. It has only third-party headers, so it cannot hide a
# header that is missing from the installation.
set(headers ${CMAKE_CURRENT_BINARY_DIR}/library_headers.hpp)
file(CONFIGURE OUTPUT ${headers} CONTENT [[
#if __cplusplus >= 202002L
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/wire_format.h>
#include <gtest/gtest.h>
#endif
]])
add_custom_command(OUTPUT ${headers}.gch
  COMMAND ${CMAKE_CXX_COMPILER} -std=gnu++20 -DGTEST_HAS_PTHREAD=1 -MD -MF ${headers}.d -MT ${headers}.gch -x c++-header ${headers} -o ${headers}.gch
  DEPENDS ${headers} DEPFILE ${headers}.d VERBATIM)
add_custom_target(library-headers DEPENDS ${headers}.gch)
set(project_flags "-DGTEST_HAS_PTHREAD=1 -include ${headers} -fuse-ld=mold")
target_compile_definitions(packaging_tests PRIVATE QUADRILLE_PROJECT_FLAGS="${project_flags}")

add_test(NAME QuickStart.RunsChangesRepairsAndExtendsTheExample COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/quickstart ${PROJECT_BINARY_DIR})
set_tests_properties(QuickStart.RunsChangesRepairsAndExtendsTheExample PROPERTIES LABELS integration TIMEOUT 1800 COST 200
  ENVIRONMENT "CXXFLAGS=${project_flags};QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")
