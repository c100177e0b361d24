# Poolers, standbys, leaf nodes and customised servers. tools/server-matrix repeats these with other versions.
quadrille_test(servers_test
  SOURCES failover_test.cpp nats_accounts_test.cpp nats_client_test.cpp operator_mode.cpp pgbouncer.cpp pgbouncer_test.cpp
          postgres_settings_test.cpp repair_test.cpp shop.cpp
  DEPS quadrille::certificates quadrille::jetstream quadrille::migrate quadrille::postgres quadrille::shop_load quadrille::tcp_link quadrille::test_support
       nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::pq
  LABELS integration TIMEOUT 180)
add_dependencies(servers_test quadrille quadrille-tracker shop-order shop-payment shop-inventory shop-shipping)
