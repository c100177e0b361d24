# Poolers, standbys, leaf nodes and customised servers. tests/campaigns/server-matrix repeats these with other versions.
quadrille_tests(servers_tests IN system_test
  SOURCES failover_test.cpp nats_accounts_test.cpp nats_client_test.cpp operator_mode.cpp pgbouncer.cpp pgbouncer_test.cpp
          lost_connections_test.cpp postgres_settings_test.cpp repair_test.cpp shop.cpp
  DEPS quadrille::certificates quadrille::jetstream quadrille::migrate quadrille::postgres quadrille::shop_load quadrille::tcp_link
       quadrille::test_support OpenSSL::Crypto QuadrilleDep::nats QuadrilleDep::pq nlohmann_json::nlohmann_json)
