# Data and a program from each released version. Never edit the data or the contracts in released/.
quadrille_tests(compatibility_tests IN system_test
  SOURCES format_2_test.cpp format_3_test.cpp format_4_test.cpp format_5_test.cpp format_6_test.cpp format_7_test.cpp
          format_8_test.cpp format_9_test.cpp own_objects_test.cpp released_data_test.cpp
  DEPS quadrille::embedded quadrille::jetstream nlohmann_json::nlohmann_json OpenSSL::Crypto QuadrilleDep::httplib)

# Source code that released programs may contain. These tests need no servers.
quadrille_tests(source_compatibility_tests IN unit_test
  SOURCES sql_type_test.cpp
  DEPS quadrille::testing)

quadrille_tests(contract_compatibility_tests IN tools_test
  SOURCES contracts_test.cpp
  DEPS quadrille::embedded nlohmann_json::nlohmann_json)

# tests/campaigns/rolling-upgrade runs it, after it has built the old programs.
quadrille_program(rolling-upgrade SOURCES card_upgrade.cpp pending_upgrade.cpp rolling_upgrade_main.cpp
  DEPS quadrille::places quadrille::shop_load quadrille::test_support nlohmann_json::nlohmann_json OpenSSL::Crypto QuadrilleDep::httplib
       QuadrilleDep::pqxx GTest::gmock)
add_dependencies(rolling-upgrade quadrille card ${shop})

add_subdirectory(programs)
