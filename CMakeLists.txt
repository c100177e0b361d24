cmake_minimum_required(VERSION 4.4)
project(quadrille VERSION 0.9.0 LANGUAGES CXX DESCRIPTION "Event-sourced choreography for sagas over NATS JetStream and PostgreSQL")

include(CMakeDependentOption)
option(QUADRILLE_TOOLS "Build the command-line tool and the tracker" ${PROJECT_IS_TOP_LEVEL})
cmake_dependent_option(QUADRILLE_TESTS "Build the tests and benchmarks" ${PROJECT_IS_TOP_LEVEL} QUADRILLE_TOOLS OFF)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/tools/setup/cmake)
include(QuadrilleBuild)
include(QuadrilleContract)
include(QuadrilleVersion)

string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Dev everyday)
cmake_dependent_option(QUADRILLE_FAULT_POINTS "Crash at the point named by QUADRILLE_FAULT_POINT; for tests only"
  ${everyday} PROJECT_IS_TOP_LEVEL OFF)

# See QuadrillePrecompile.cmake.
cmake_dependent_option(QUADRILLE_OPTIMISE "Optimise the libraries of a Dev build" ON everyday ON)
set(QUADRILLE_PROFILE optimised)
if(NOT QUADRILLE_OPTIMISE)
  set(QUADRILLE_PROFILE unoptimised)
endif()

# A parent project builds only the targets that it links or names.
set(on_demand)
if(NOT PROJECT_IS_TOP_LEVEL)
  set(on_demand EXCLUDE_FROM_ALL)
endif()
add_subdirectory(contracts ${on_demand})
add_subdirectory(framework ${on_demand})
add_subdirectory(tools ${on_demand})
add_subdirectory(services)
# Builds what is installed, without the examples and the tests.
if(PROJECT_IS_TOP_LEVEL OR QUADRILLE_TESTS)
  add_custom_target(installable)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(QuadrilleInstall)
endif()
if(QUADRILLE_TESTS)
  enable_testing()
  # The shop is built with the options of a product, and not with those of a test.
  add_subdirectory(tests/contracts)
  add_subdirectory(tests/support/shop)
  add_subdirectory(tests)
endif()
if(everyday AND PROJECT_IS_TOP_LEVEL)
  quadrille_precompile()
endif()
quadrille_write_unity_files()
