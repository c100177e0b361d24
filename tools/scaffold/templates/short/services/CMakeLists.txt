quadrille_use_fast_linker()

# One program holds all participants. The files that end in _test.cpp are its tests.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
file(GLOB tests CONFIGURE_DEPENDS *_test.cpp)
list(FILTER sources EXCLUDE REGEX "/(main|[^/]*_test)\\.cpp$")

# The program and the tests share this library, so link your own libraries to it. To compile a participant alone after an
# edit, declare its steps in steps.hpp and define them in a file such as payment.cpp.
quadrille_steps(@project@_steps CONTRACT @project@_contracts SOURCES ${sources})
target_link_libraries(@project@_steps PUBLIC quadrille::provider)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
  add_executable(@project@ main.cpp)
  target_link_libraries(@project@ PRIVATE @project@_steps quadrille::framework)
  target_precompile_headers(@project@ REUSE_FROM @project@_steps)
endif()

if(BUILD_TESTING AND tests)
  add_executable(@project@_test ${tests})
  target_link_libraries(@project@_test PRIVATE @project@_steps quadrille::orchestrator quadrille::testing_postgres GTest::gtest_main)
  quadrille_provider_header(provider)
  quadrille_precompile_headers(@project@_test ${provider} <gtest/gtest.h> <quadrille/testing.hpp> <quadrille/testing/explore.hpp>
    <quadrille/testing/message.hpp>)
  gtest_discover_tests(@project@_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} DISCOVERY_TIMEOUT 60)
endif()

# A design with a warning can lose or stall work, so it fails the tests.
find_program(QUADRILLE_TOOL quadrille HINTS ${QUADRILLE_CONTRACTS_DIR}/../../../bin)
if(tests AND QUADRILLE_TOOL)
  add_test(NAME Contracts.HaveNoWarning COMMAND ${QUADRILLE_TOOL} check --strict contracts WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endif()
