quadrille_program(protoc-gen-quadrille
  SOURCES main.cpp cpp_name_check.cpp cpp_text.cpp field_lists.cpp generator.cpp orchestrator_class.cpp step_types.cpp steps_header.cpp
  DEPS quadrille::contract quadrille::manual quadrille::saga_flow CLI11::CLI11 protobuf::libprotoc)
add_executable(quadrille::protoc-gen-quadrille ALIAS protoc-gen-quadrille)
target_compile_definitions(protoc-gen-quadrille PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}")
target_include_directories(protoc-gen-quadrille PRIVATE .)
