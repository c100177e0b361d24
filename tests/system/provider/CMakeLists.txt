quadrille_program(billed SOURCES billed_main.cpp DEPS billed_contract quadrille::framework quadrille::provider)
target_include_directories(billed PRIVATE ${PROJECT_SOURCE_DIR}/tests)
quadrille_tests(provider_system_tests IN system_test
  SOURCES billed_test.cpp
  DEPS billed_contract quadrille::dev quadrille::framework quadrille::provider quadrille::testing QuadrilleDep::httplib)
add_dependencies(system_test billed)
