include(GoogleTest)
set(QUADRILLE_PROFILE unoptimised)
include(support/ProjectToolchain.cmake)
add_subdirectory(support)

# quadrille_test_program(NAME LABEL label TIMEOUT seconds [BY_SUITE] [RUNS targets...]): a GoogleTest program with one CTest test
# per case, or per suite; see suites.cmake. RUNS names what its tests start or install.
function(quadrille_test_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "BY_SUITE" "LABEL;TIMEOUT" "RUNS")
  math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * ${QUADRILLE_SLOWNESS}")
  add_executable(${name})
  target_link_libraries(${name} PRIVATE GTest::gtest_main)
  if(arg_RUNS)
    add_dependencies(${name} ${arg_RUNS})
  endif()
  set(properties TIMEOUT ${arg_TIMEOUT} LABELS ${arg_LABEL}
    ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS}"  # a list would be torn apart on its way
    ENVIRONMENT_MODIFICATION "QUADRILLE_CLUSTER_TEMPLATE=set:${PROJECT_BINARY_DIR}/cluster-template")
  if(arg_BY_SUITE)
    list(JOIN properties "]==] [==[" quoted)
    set(script ${CMAKE_CURRENT_BINARY_DIR}/${name}_suites.cmake)
    file(GENERATE OUTPUT ${script} CONTENT "add_suites([==[$<TARGET_FILE:${name}>]==] [==[${quoted}]==])\n")
    set(suite_scripts ${suite_scripts} ${script} PARENT_SCOPE)
  else()
    # tests/campaigns/chaos runs the cluster's test.
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60 TEST_FILTER -ChaosOnACluster.* PROPERTIES ${properties})
  endif()
endfunction()

# quadrille_keep_suites(PATTERN SOURCES DEPS): removes the test files without such a suite from the variable SOURCES. If
# none is left, the helpers and the libraries go too. tests/campaigns/sanitizers thus compiles only the tests that it runs.
function(quadrille_keep_suites pattern sources dependencies)
  set(kept)
  foreach(source IN LISTS ${sources})
    file(STRINGS ${source} tests REGEX "^TEST(_F|_P)?\\((${pattern}),")
    if(tests OR NOT source MATCHES "_test\\.cpp$")
      list(APPEND kept ${source})
    endif()
  endforeach()
  if(NOT kept MATCHES "_test\\.cpp")
    set(kept ${PROJECT_BINARY_DIR}/no_tests.cpp)
    file(CONFIGURE OUTPUT ${kept} CONTENT "")
    set(${dependencies} "" PARENT_SCOPE)
  endif()
  set(${sources} ${kept} PARENT_SCOPE)
endfunction()

# quadrille_tests(NAME IN program SOURCES ... DEPS ...): adds tests to a program. A unity build compiles all that have
# one NAME as one unit, which should fit the memory of a job in tools/setup/lib/jobs.sh.
function(quadrille_tests name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "IN" "SOURCES;DEPS")
  if(DEFINED ENV{QUADRILLE_SUITES} AND NOT arg_IN STREQUAL runtime_test)
    quadrille_keep_suites("$ENV{QUADRILLE_SUITES}" arg_SOURCES arg_DEPS)
  endif()
  if(NOT TARGET ${name})
    add_library(${name} OBJECT)
    set_target_properties(${name} PROPERTIES QUADRILLE_PROFILE test)
    if(QUADRILLE_SANITIZE)
      target_compile_definitions(${name} PRIVATE QUADRILLE_SANITIZED)
    endif()
    quadrille_warnings(${name})
    target_link_libraries(${arg_IN} PRIVATE ${name})
  endif()
  target_sources(${name} PRIVATE ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPS} quadrille::places quadrille::test_support GTest::gmock)
endfunction()

set(shop shop-order shop-payment shop-inventory shop-shipping)
quadrille_test_program(unit_test LABEL unit TIMEOUT 300 BY_SUITE RUNS protoc-gen-quadrille)
quadrille_test_program(runtime_test LABEL unit_runtime TIMEOUT 60 BY_SUITE)
quadrille_test_program(tools_test LABEL unit TIMEOUT 300 BY_SUITE RUNS ${shop} purchase quadrille unit_test)
quadrille_test_program(simulation_test LABEL unit TIMEOUT 120)
quadrille_test_program(ports_test LABEL contract TIMEOUT 180)
quadrille_test_program(traffic_test LABEL contract TIMEOUT 180 RUNS meters)
quadrille_test_program(system_test LABEL integration TIMEOUT 400
  RUNS ${shop} hasty-checkout orchestrated-checkout orchestrated-parcels orchestrated-shelf orchestrated-till patterns
       project-headers installable quadrille-demo
       shop-demo shop-mutant shop-payment-double-void tickets webshop with-shared-servers)
quadrille_test_program(browser_test LABEL browser TIMEOUT 700 RUNS ${shop} installable shop-payment-planted)
quadrille_test_program(chaos_test LABEL chaos TIMEOUT 400 RUNS ${shop} bookkeeper quadrille skewed-clock)
# Each of these has its own variant of a contract, and one program can hold only one variant.
quadrille_test_program(conducted_beside_test LABEL full TIMEOUT 60)
quadrille_test_program(conducted_pivot_test LABEL full TIMEOUT 60)

# What tools/test builds without --all: the programs of the labels unit, unit_runtime, contract and readme.
add_custom_target(quick-tests)
add_dependencies(quick-tests ports_test purchase quadrille runtime_test simulation_test tools_test traffic_test unit_test with-shared-servers)
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES
  ${CMAKE_CURRENT_SOURCE_DIR}/weights.cmake ${CMAKE_CURRENT_SOURCE_DIR}/suites.cmake ${suite_scripts})

add_subdirectory(unit)
add_subdirectory(adapters)
add_subdirectory(system)
add_subdirectory(browser)
add_subdirectory(install)
add_subdirectory(compatibility)
add_subdirectory(campaigns)
