quadrille_tests(adapter_tests IN system_test
  SOURCES postgres/append_order_pg_test.cpp postgres/cost_pg_test.cpp postgres/growth_pg_test.cpp postgres/migrate_pg_test.cpp postgres/older_pending_pg_test.cpp postgres/pipeline_pg_test.cpp
          postgres/postgres_pg_test.cpp postgres/privileges_pg_test.cpp jetstream/jetstream_nats_test.cpp jetstream/topology_nats_test.cpp jetstream/tls_nats_pg_test.cpp
          postgres/parameters_pg_test.cpp postgres/rerun_pg_test.cpp jetstream/stream_follower_nats_test.cpp jetstream/topology_race_nats_test.cpp
          jetstream/lagging_replica_nats_test.cpp postgres/migrate_together_pg_test.cpp
  DEPS quadrille::certificates quadrille::double_void quadrille::embedded quadrille::jetstream quadrille::migrate
       quadrille::postgres quadrille::rerun quadrille::test_support QuadrilleDep::pq QuadrilleDep::pqxx nlohmann_json::nlohmann_json)

add_subdirectory(ports)
add_subdirectory(servers)
