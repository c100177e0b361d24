quadrille_test(packaging_test SOURCES checks_test.cpp setup_test.cpp tutorial_test.cpp DEPS quadrille::embedded quadrille::validators nlohmann_json::nlohmann_json LABELS integration TIMEOUT 300)
target_compile_definitions(packaging_test PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}" QUADRILLE_BUILD_DIR="${PROJECT_BINARY_DIR}")
# What is installed has to be built.
add_dependencies(packaging_test quadrille quadrille-completion quadrille-manual quadrille-tracker protoc-gen-quadrille quadrille_framework quadrille_testing quadrille_rerun shop-demo)
