# Everything that can go wrong at once, seeded; `tools/chaos` runs it for as long as one likes.
add_library(skewed-clock MODULE ${PROJECT_SOURCE_DIR}/tests/support/skewed_clock.cpp)
quadrille_warnings(skewed-clock)
set_target_properties(skewed-clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
quadrille_test(chaos_test
  SOURCES backup_faults.cpp chaos_test.cpp link_faults.cpp nats_faults.cpp postgres_faults.cpp process_faults.cpp scene.cpp watch.cpp
  DEPS quadrille::shop_load quadrille::jetstream quadrille::small_disk quadrille::tcp_link nlohmann_json::nlohmann_json PkgConfig::pqxx
  LABELS chaos TIMEOUT 400)
add_dependencies(chaos_test quadrille skewed-clock shop-order shop-payment shop-inventory shop-shipping)
quadrille_test(audit_test SOURCES audit_test.cpp DEPS quadrille::shop_load PkgConfig::pqxx LABELS chaos TIMEOUT 300)
add_dependencies(audit_test shop-order shop-payment shop-inventory shop-shipping)
quadrille_test(clock_test SOURCES clock_test.cpp DEPS quadrille::dev quadrille::embedded quadrille::test_support quadrille::traffic PkgConfig::httplib PkgConfig::pqxx LABELS chaos TIMEOUT 120)
add_dependencies(clock_test quadrille skewed-clock shop-order)
