include(mutations.cmake)
add_library(mutant_steps OBJECT mutant.cpp ${mutated_sources})
target_link_libraries(mutant_steps PUBLIC quadrille::api shop_contracts)
target_include_directories(mutant_steps PUBLIC ${PROJECT_SOURCE_DIR}/services ${PROJECT_SOURCE_DIR}/tests)
target_compile_options(mutant_steps PUBLIC -O0 -g2)
quadrille_program(shop-mutant SOURCES mutant_main.cpp DEPS mutant_steps quadrille::framework shop_contracts)

quadrille_test(debugging_test
  SOURCES asyncapi_test.cpp debug_test.cpp tracing_test.cpp verdicts_test.cpp
  DEPS quadrille::shop_load quadrille::jetstream quadrille::validators quadrille::certificates PkgConfig::httplib PkgConfig::pqxx
       nlohmann_json::nlohmann_json
  LABELS integration TIMEOUT 300)
add_dependencies(debugging_test quadrille shop-mutant shop-order shop-payment shop-inventory shop-shipping)

if(NOT QUADRILLE_SANITIZE)  # generated tests are linked without the sanitizers' libraries
  target_sources(debugging_test PRIVATE to_test_test.cpp)
  add_dependencies(debugging_test quadrille_testing)
  target_compile_definitions(debugging_test PRIVATE QUADRILLE_CXX="${CMAKE_CXX_COMPILER}" QUADRILLE_BUILD_DIR="${PROJECT_BINARY_DIR}"
    "QUADRILLE_MUTANT_OBJECTS=\"$<JOIN:$<TARGET_OBJECTS:mutant_steps>, >\"")
endif()
