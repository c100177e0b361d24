quadrille_test(recovery_test SOURCES broker_loss_test.cpp database_test.cpp health_test.cpp idempotency_test.cpp restore_test.cpp
          tracker_test.cpp
  DEPS quadrille::jetstream quadrille::migrate quadrille::postgres quadrille::shop_load quadrille::test_support
       nlohmann_json::nlohmann_json PkgConfig::httplib PkgConfig::pq PkgConfig::pqxx
  LABELS integration TIMEOUT 240)
add_dependencies(recovery_test tickets quadrille quadrille-tracker shop-order shop-payment shop-inventory shop-shipping)
