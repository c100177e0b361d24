# The only file that is told where the source tree is: ccache has all others for every clone.
quadrille_library(places SOURCES places.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(quadrille_places PRIVATE QUADRILLE_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  QUADRILLE_TOOLCHAIN_FILE="${project_toolchain_file}" QUADRILLE_CXX="${CMAKE_CXX_COMPILER}" QUADRILLE_CXXFLAGS="${project_flags}" QUADRILLE_LDFLAGS="${project_link_flags}")

quadrille_library(test_support
  SOURCES shared_postgres.cpp temporary_database.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::core quadrille::embedded
  PRIVATE quadrille::dev quadrille::migrate QuadrilleDep::pqxx)
quadrille_program(with-shared-servers SOURCES with_shared_servers.cpp DEPS quadrille::test_support QuadrilleDep::pqxx)

quadrille_library(tcp_link SOURCES tcp_link.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests DEPS Threads::Threads)
quadrille_library(cluster_faults
  SOURCES cluster_faults.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::embedded
  PRIVATE quadrille::places QuadrilleDep::httplib nlohmann_json::nlohmann_json)
quadrille_library(small_disk SOURCES small_disk.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests)

quadrille_library(certificates SOURCES certificates.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests DEPS quadrille::embedded)

quadrille_library(test_traffic SOURCES shop_traffic.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests DEPS quadrille::checker quadrille::core PRIVATE quadrille::places)
quadrille_library(validators
  SOURCES validators.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::embedded
  PRIVATE quadrille::core quadrille::places)
quadrille_library(saga_recorder
  SOURCES saga_recorder.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::memory quadrille::runtime)
quadrille_library(test_prometheus
  SOURCES prometheus.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::embedded
  PRIVATE quadrille::places QuadrilleDep::httplib nlohmann_json::nlohmann_json)

# quadrille_checkout_variant(TARGET REGEX REPLACEMENT ...): the checkout of the conducted shop with another contract. Link it
# before what has the usual one.
function(quadrille_checkout_variant target)
  set(proto orchestrated/checkout/v1/checkout.proto)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/${target})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/contracts/${proto})
  file(READ ${PROJECT_SOURCE_DIR}/tests/contracts/${proto} contract)
  while(ARGN)
    list(POP_FRONT ARGN regex replacement)
    string(REGEX REPLACE "${regex}" "${replacement}" changed "${contract}")
    if(changed STREQUAL contract)
      message(FATAL_ERROR "${target}: nothing in ${proto} matches '${regex}'")
    endif()
    set(contract "${changed}")
  endwhile()
  file(CONFIGURE OUTPUT ${folder}/${proto} CONTENT "${contract}" @ONLY)
  # A folder of its own in the build: what is generated for another variant has the same names.
  file(CONFIGURE OUTPUT ${folder}/CMakeLists.txt
    CONTENT "quadrille_contract(${target}_contract PROTOS ${proto} DEPS orchestrated_contracts)\n" @ONLY)
  add_subdirectory(${folder} ${folder}/build)
  quadrille_library(${target} SOURCES ${PROJECT_SOURCE_DIR}/tests/support/shop/orchestrated/checkout.cpp
    INCLUDE ${PROJECT_SOURCE_DIR}/tests/support/shop DEPS ${target}_contract quadrille::api quadrille::orchestrator)
endfunction()

add_library(precompiled_instances OBJECT EXCLUDE_FROM_ALL precompiled.cpp ${PROJECT_SOURCE_DIR}/tools/setup/cmake/optimised_instances.cpp)
target_link_libraries(precompiled_instances PRIVATE quadrille::test_support GTest::gmock nlohmann_json::nlohmann_json)
set_target_properties(precompiled_instances PROPERTIES QUADRILLE_PROFILE plain)
add_subdirectory(patterns)
add_subdirectory(bookkeeper)
