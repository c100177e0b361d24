quadrille_tests(sagas_tests IN system_test
  SOURCES kill_choreography_test.cpp twins_choreography_test.cpp permissions_choreography_test.cpp cluster_choreography_test.cpp
  DEPS quadrille::checker quadrille::cluster_faults quadrille::deploy quadrille::jetstream quadrille::shop_load
       quadrille::tracker QuadrilleDep::httplib nlohmann_json::nlohmann_json)

# The conducted shop. Its checkout in a hurry, so that a test sees what its time limits lead to. A step that is not answered is
# undone after four seconds; tests suspend that limit for the orders that must get past it. A step from the pivot on is stuck at
# its first time-out, as it has no patience to speak of.
quadrille_checkout_variant(hasty_checkout
  "seconds: 900" "seconds: 4"
  "kind: (PIVOT|RETRIABLE|COMPENSATION) }" "kind: \\1, timeout: { after: { nanos: 300000000 } }, patience: { nanos: 1000000 } }")
quadrille_program(hasty-checkout SOURCES ${PROJECT_SOURCE_DIR}/tests/support/shop/orchestrated/checkout_main.cpp DEPS quadrille::hasty_checkout quadrille::framework)

quadrille_tests(conducted_tests IN system_test
  SOURCES orchestrated_choreography_test.cpp conducted_patience_test.cpp
  DEPS quadrille::dev quadrille::orchestrated_shop quadrille::postgres quadrille::runtime quadrille::test_prometheus
       quadrille::test_support QuadrilleDep::httplib QuadrilleDep::pqxx nlohmann_json::nlohmann_json)

if(QUADRILLE_FAULT_POINTS)
  target_sources(sagas_tests PRIVATE fault_points_choreography_test.cpp)
  target_link_libraries(sagas_tests PRIVATE quadrille::runtime QuadrilleDep::pqxx)
  target_sources(conducted_tests PRIVATE conducted_kills_test.cpp)
endif()
