# One program holds all participants. The files that end in _test.cpp are its tests.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
file(GLOB tests CONFIGURE_DEPENDS *_test.cpp)
list(FILTER sources EXCLUDE REGEX "/(main|[^/]*_test)\\.cpp$")

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
  add_executable(@project@ main.cpp ${sources})
  target_link_libraries(@project@ PRIVATE @project@_contracts quadrille::framework quadrille::provider)
  quadrille_precompile_headers(@project@)
endif()

if(BUILD_TESTING AND tests)
  add_executable(@project@_test ${tests} ${sources})
  target_link_libraries(@project@_test PRIVATE @project@_contracts quadrille::orchestrator quadrille::provider quadrille::testing_postgres
    GTest::gtest_main)
  quadrille_precompile_headers(@project@_test <gtest/gtest.h> <quadrille/testing.hpp> <quadrille/testing/explore.hpp>)
  gtest_discover_tests(@project@_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} DISCOVERY_TIMEOUT 60)
endif()

# A design with a warning can lose or stall work, so it fails the tests.
find_program(QUADRILLE_TOOL quadrille HINTS ${QUADRILLE_CONTRACTS_DIR}/../../../bin)
if(tests AND QUADRILLE_TOOL)
  add_test(NAME Contracts.HaveNoWarning COMMAND ${QUADRILLE_TOOL} check --strict contracts WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endif()
