cmake_minimum_required(VERSION 3.25)
project(printshop LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

find_package(quadrille 0.7.0 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(own_libraries REQUIRED IMPORTED_TARGET prometheus-cpp-core spdlog)
quadrille_use_fast_linker()

quadrille_contract(printshop_contracts PROTOS contracts/printshop.proto IMPORT_DIR ${PROJECT_SOURCE_DIR}/contracts)
quadrille_contract(stationery_contracts PROTOS contracts/payouts.proto contracts/stationery.proto IMPORT_DIR ${PROJECT_SOURCE_DIR}/contracts)

add_executable(printshop main.cpp)
target_link_libraries(printshop PRIVATE printshop_contracts stationery_contracts quadrille::provider quadrille::framework PkgConfig::own_libraries)

add_executable(printshop_test steps_test.cpp)
target_link_libraries(printshop_test PRIVATE printshop_contracts quadrille::provider quadrille::testing)
enable_testing()
add_test(NAME steps COMMAND printshop_test)
