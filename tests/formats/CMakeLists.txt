quadrille_test(formats_test
  SOURCES command_request_test.cpp contract_changes_test.cpp contract_files_test.cpp generated_code_test.cpp headers_test.cpp
          ndjson_files_test.cpp outputs_test.cpp settings_files_test.cpp what_if_test.cpp
  DEPS quadrille::embedded quadrille::memory quadrille::runtime quadrille::shop_order quadrille::validators PkgConfig::httplib
       nlohmann_json::nlohmann_json
  LABELS checker TIMEOUT 300)
add_dependencies(formats_test protoc-gen-quadrille quadrille shop-order shop-payment)
target_compile_definitions(formats_test PRIVATE QUADRILLE_CXX="${CMAKE_CXX_COMPILER}")

add_subdirectory(plugin)
