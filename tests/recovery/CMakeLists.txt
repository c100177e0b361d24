quadrille_tests(recovery_tests IN system_test
  SOURCES broker_loss_test.cpp database_test.cpp health_test.cpp idempotency_test.cpp restore_test.cpp tracker_test.cpp
  DEPS quadrille::jetstream quadrille::migrate quadrille::postgres quadrille::shop_load quadrille::test_support
       QuadrilleDep::httplib QuadrilleDep::pq QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
