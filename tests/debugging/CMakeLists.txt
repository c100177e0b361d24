include(mutations.cmake)
quadrille_program(shop-mutant SOURCES mutant_main.cpp ${mutated_sources} DEPS quadrille::framework shop_contracts)
target_include_directories(shop-mutant PRIVATE ${PROJECT_SOURCE_DIR}/services ${PROJECT_SOURCE_DIR}/tests)
target_compile_options(shop-mutant PRIVATE -O0 -g2)

quadrille_test(debugging_test
  SOURCES asyncapi_test.cpp debug_test.cpp tracing_test.cpp verdicts_test.cpp
  DEPS quadrille::shop_load quadrille::jetstream quadrille::validators quadrille::certificates PkgConfig::httplib PkgConfig::pqxx
       nlohmann_json::nlohmann_json
  LABELS integration TIMEOUT 300)
add_dependencies(debugging_test quadrille shop-mutant shop-order shop-payment shop-inventory shop-shipping)
