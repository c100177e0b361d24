quadrille_test(checker_test
  SOURCES can_deploy_test.cpp cycles_test.cpp formats_test.cpp mutation_test.cpp mutations.cpp output_test.cpp policy_test.cpp rules_test.cpp saga_mutations.cpp sarif_test.cpp scale_test.cpp tool_test.cpp
  DEPS quadrille::checker quadrille::estate quadrille::graph quadrille::embedded quadrille::validators nlohmann_json::nlohmann_json LABELS checker TIMEOUT 300)
add_dependencies(checker_test quadrille)
target_include_directories(checker_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
