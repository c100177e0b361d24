quadrille_program(patterns SOURCES patterns_main.cpp DEPS patterns_contract quadrille::framework OpenSSL::Crypto QuadrilleDep::httplib)
quadrille_tests(patterns_server_tests IN system_test
  SOURCES real_transaction_test.cpp designs_test.cpp interfaces_test.cpp locking_clause_test.cpp real_calls_test.cpp real_effects_test.cpp restored_calls_test.cpp
          own_transaction_test.cpp shared_rows_test.cpp step_sql_test.cpp strict_provider_test.cpp stuck_test.cpp submitted_calls_test.cpp tools_test.cpp
          outside_writer_test.cpp calls_and_sql_test.cpp serial_order_test.cpp
          cached_answer_test.cpp
  DEPS patterns_contract quadrille::postgres quadrille::random_designs quadrille::dev quadrille::framework quadrille::jetstream quadrille::testing OpenSSL::Crypto QuadrilleDep::httplib
       QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
