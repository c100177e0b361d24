quadrille_tests(program_tests IN system_test
  SOURCES service_test.cpp operations_test.cpp dev_test.cpp alert_rules_test.cpp trace_test.cpp control_plane_test.cpp
          replay_test.cpp
  DEPS quadrille::asking quadrille::checker quadrille::deploy quadrille::double_void quadrille::embedded quadrille::jetstream
       quadrille::postgres quadrille::runtime quadrille::shop_load quadrille::test_support quadrille::traffic QuadrilleDep::httplib
       QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
