quadrille_contract(post_contract PROTOS post/depot.proto post/front.proto post/front_events.proto)
quadrille_merge_messages(post_contract)
quadrille_program(post SOURCES post_main.cpp DEPS post_contract quadrille::framework)
add_dependencies(system_test post)
quadrille_tests(recovery_tests IN system_test
  SOURCES broker_loss_test.cpp database_test.cpp erasure_owner_test.cpp erasure_restore_test.cpp erasure_test.cpp health_test.cpp
          erasure_archive_test.cpp hosted_nats_test.cpp standing_call_test.cpp idempotency_test.cpp ownership_test.cpp restore_test.cpp retention_test.cpp tracker_test.cpp
  DEPS quadrille::archive quadrille::jetstream quadrille::lifecycle quadrille::migrate quadrille::postgres quadrille::shop_load quadrille::test_support
       QuadrilleDep::httplib QuadrilleDep::pq QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
