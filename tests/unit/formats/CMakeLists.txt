quadrille_tests(formats_tests IN system_test
  SOURCES command_request_test.cpp contract_changes_test.cpp contract_files_test.cpp generated_code_test.cpp headers_test.cpp
          ndjson_files_test.cpp outputs_test.cpp settings_files_test.cpp what_if_test.cpp
  DEPS quadrille::embedded quadrille::memory quadrille::runtime quadrille::shop_order quadrille::validators QuadrilleDep::httplib
       nlohmann_json::nlohmann_json)

add_subdirectory(plugin)
