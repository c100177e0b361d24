include(mutations.cmake)
add_library(mutant_steps OBJECT mutant.cpp ${mutated_sources})
target_link_libraries(mutant_steps PUBLIC quadrille::api shop_contracts)
target_include_directories(mutant_steps PUBLIC ${PROJECT_SOURCE_DIR}/tests/support/shop ${PROJECT_SOURCE_DIR}/tests)
target_compile_options(mutant_steps PRIVATE -O0 -g2)
set_target_properties(mutant_steps PROPERTIES QUADRILLE_PROFILE plain)
quadrille_program(shop-mutant SOURCES mutant_main.cpp DEPS mutant_steps quadrille::framework shop_contracts)

quadrille_tests(debugging_tests IN system_test
  SOURCES debug_test.cpp tracing_test.cpp verdicts_test.cpp
  DEPS quadrille::certificates quadrille::jetstream quadrille::shop_load quadrille::validators QuadrilleDep::httplib
       QuadrilleDep::pqxx nlohmann_json::nlohmann_json)

if(NOT QUADRILLE_SANITIZE)  # generated tests are linked without the sanitizers' libraries
  target_sources(debugging_tests PRIVATE to_test_test.cpp)
  target_compile_definitions(debugging_tests PRIVATE "QUADRILLE_MUTANT_OBJECTS=\"$<JOIN:$<TARGET_OBJECTS:mutant_steps>, >\"")
endif()
