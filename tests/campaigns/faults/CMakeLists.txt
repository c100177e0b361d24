# Everything that can go wrong at once, seeded; `tests/campaigns/chaos` runs it for as long as one likes.
add_library(skewed-clock MODULE ${PROJECT_SOURCE_DIR}/tests/support/skewed_clock.cpp)
quadrille_warnings(skewed-clock)
set_target_properties(skewed-clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
quadrille_tests(chaos_tests IN chaos_test
  SOURCES backup_faults.cpp chaos_test.cpp link_faults.cpp nats_faults.cpp postgres_faults.cpp process_faults.cpp scene.cpp
          watch.cpp audit_test.cpp clock_test.cpp
  DEPS bookkeeper_contract quadrille::cluster_faults quadrille::dev quadrille::embedded quadrille::jetstream quadrille::shop_load quadrille::small_disk quadrille::tcp_link
       quadrille::test_support quadrille::traffic QuadrilleDep::httplib QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
quadrille_tests(sql_simulation_tests IN chaos_test
  SOURCES feature_mix_test.cpp sql_simulation_test.cpp
  DEPS bookkeeper_contract quadrille::postgres quadrille::random_mixes quadrille::simulation QuadrilleDep::pqxx)
quadrille_tests(card_simulation_tests IN chaos_test
  SOURCES card_simulation_test.cpp
  DEPS card_contracts quadrille::provider quadrille::simulation quadrille::testing_postgres)
target_include_directories(card_simulation_tests PRIVATE ${PROJECT_SOURCE_DIR}/services)
