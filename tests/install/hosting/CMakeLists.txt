# A project of its own, which `run` builds against an installation.
cmake_minimum_required(VERSION 4.4)
project(house LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
find_package(quadrille REQUIRED)
find_package(GTest REQUIRED)
quadrille_use_fast_linker()

quadrille_messages(acme IMPORT_DIR third_party PROTOS third_party/acme/details.proto third_party/acme/gift.proto)
quadrille_contract(contracts IMPORT_DIR contracts PROTOS contracts/house.proto DEPS acme)

add_library(service SHARED service.cpp)
target_link_libraries(service PRIVATE contracts quadrille::framework spdlog::spdlog QuadrilleDep::prometheus)
add_executable(house main.cpp)
target_link_libraries(house PRIVATE service)

# `run` writes this file with `quadrille case to-test`.
if(EXISTS ${CMAKE_CURRENT_BINARY_DIR}/recorded_test.cpp)
  add_executable(recorded_test ${CMAKE_CURRENT_BINARY_DIR}/recorded_test.cpp)
  target_include_directories(recorded_test PRIVATE .)
  target_link_libraries(recorded_test PRIVATE contracts quadrille::testing GTest::gtest_main)
  target_link_libraries(recorded_test PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,acme>)
  set_property(TARGET recorded_test PROPERTY LINK_LIBRARY_OVERRIDE_acme WHOLE_ARCHIVE)
endif()
