# What only the real servers have. The suffix says which of them a test starts.
quadrille_tests(adapter_tests IN system_test
  SOURCES append_order_pg_test.cpp growth_pg_test.cpp leases_pg_test.cpp migrate_pg_test.cpp pipeline_pg_test.cpp
          postgres_pg_test.cpp privileges_pg_test.cpp jetstream_nats_test.cpp topology_nats_test.cpp tls_nats_pg_test.cpp
          parameters_pg_test.cpp rerun_pg_test.cpp stream_follower_nats_test.cpp topology_race_nats_test.cpp
  DEPS quadrille::certificates quadrille::double_void quadrille::embedded quadrille::jetstream quadrille::migrate
       quadrille::postgres quadrille::rerun quadrille::test_support QuadrilleDep::pq QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
quadrille_tests(program_tests IN system_test
  SOURCES service_test.cpp operations_test.cpp dev_test.cpp alert_rules_test.cpp trace_test.cpp control_plane_test.cpp
          replay_test.cpp
  DEPS quadrille::asking quadrille::checker quadrille::deploy quadrille::double_void quadrille::embedded quadrille::jetstream
       quadrille::postgres quadrille::runtime quadrille::shop_load quadrille::test_support quadrille::traffic QuadrilleDep::httplib
       QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
