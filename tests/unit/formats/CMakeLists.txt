quadrille_tests(checker_tests IN tools_test
  SOURCES contract_changes_test.cpp contract_files_test.cpp headers_test.cpp limits_test.cpp
          ndjson_files_test.cpp settings_files_test.cpp what_if_test.cpp
  DEPS quadrille::memory quadrille::runtime quadrille::shop_order nlohmann_json::nlohmann_json)
