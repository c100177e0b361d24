set(libraries quadrille::embedded quadrille::jetstream quadrille::migrate quadrille::postgres QuadrilleDep::nats QuadrilleDep::pq
  QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
quadrille_tests(quick_adapter_tests IN ports_test
  SOURCES jetstream/config_test.cpp jetstream/jetstream_nats_test.cpp jetstream/lagging_replica_nats_test.cpp
          jetstream/login_nats_test.cpp jetstream/stream_changes_nats_test.cpp jetstream/stream_reading_nats_test.cpp
          jetstream/topology_nats_test.cpp jetstream/wire_test.cpp
          postgres/append_order_pg_test.cpp postgres/connections_pg_test.cpp postgres/stored_rows_pg_test.cpp
          postgres/parameters_pg_test.cpp postgres/pipeline_pg_test.cpp postgres/postgres_pg_test.cpp
          postgres/step_sql_pg_test.cpp postgres/translate_test.cpp postgres/call_starts_pg_test.cpp
          postgres/outlook_pg_test.cpp
  DEPS ${libraries} OpenSSL::Crypto)
quadrille_tests(adapter_tests IN system_test
  SOURCES postgres/cost_pg_test.cpp postgres/growth_pg_test.cpp postgres/migrate_pg_test.cpp postgres/migrate_together_pg_test.cpp
          postgres/privileges_pg_test.cpp postgres/rerun_pg_test.cpp postgres/restart_pg_test.cpp jetstream/slow_nats_test.cpp
          jetstream/stream_follower_nats_test.cpp jetstream/tls_nats_pg_test.cpp jetstream/topology_race_nats_test.cpp
  DEPS ${libraries} quadrille::certificates quadrille::double_void quadrille::rerun)

add_subdirectory(ports)
add_subdirectory(servers)
