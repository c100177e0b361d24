quadrille_test(shop_choreography_test SOURCES shop_choreography_test.cpp
  DEPS quadrille::testing quadrille::shop_order quadrille::shop_payment quadrille::shop_inventory quadrille::shop_shipping LABELS unit)
quadrille_test(kill_choreography_test SOURCES kill_choreography_test.cpp DEPS quadrille::shop_load LABELS choreography TIMEOUT 300)
if(QUADRILLE_FAULT_POINTS)
  quadrille_test(fault_points_choreography_test SOURCES fault_points_choreography_test.cpp
    DEPS quadrille::shop_load quadrille::runtime PkgConfig::pqxx LABELS choreography TIMEOUT 300)
  add_dependencies(fault_points_choreography_test shop-order shop-payment shop-inventory shop-shipping)
endif()
quadrille_test(twins_choreography_test SOURCES twins_choreography_test.cpp DEPS quadrille::shop_load LABELS choreography TIMEOUT 300)
quadrille_test(permissions_choreography_test SOURCES permissions_choreography_test.cpp DEPS quadrille::shop_load quadrille::checker quadrille::deploy quadrille::jetstream quadrille::tracker nlohmann_json::nlohmann_json LABELS choreography TIMEOUT 120)
quadrille_test(cluster_choreography_test SOURCES cluster_choreography_test.cpp DEPS quadrille::shop_load quadrille::jetstream nlohmann_json::nlohmann_json LABELS choreography TIMEOUT 300)
add_dependencies(permissions_choreography_test quadrille shop-order shop-payment shop-inventory shop-shipping)
add_dependencies(kill_choreography_test shop-order shop-payment shop-inventory shop-shipping)
add_dependencies(twins_choreography_test shop-order shop-payment shop-inventory shop-shipping)
add_dependencies(cluster_choreography_test shop-order shop-payment shop-inventory shop-shipping)

# The conducted shop. Its checkout in a hurry, so that a test sees what its time limits lead to. Each leads to the same however
# slow the machine is: a step that is not answered is undone after four seconds, far more than an answer takes; one from the pivot
# on is stuck at its first time-out, as it has no patience to speak of.
quadrille_checkout_variant(hasty_checkout
  "seconds: 900" "seconds: 4"
  "kind: (PIVOT|RETRIABLE|COMPENSATION) }" "kind: \\1, timeout: { after: { nanos: 300000000 } }, patience: { nanos: 1000000 } }")
quadrille_program(hasty-checkout SOURCES ${PROJECT_SOURCE_DIR}/services/orchestrated/checkout_main.cpp DEPS quadrille::hasty_checkout quadrille::framework)

function(quadrille_conducted_test name)
  quadrille_test(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE quadrille::dev quadrille::test_support PkgConfig::pqxx PkgConfig::httplib nlohmann_json::nlohmann_json)
  add_dependencies(${name} quadrille hasty-checkout orchestrated-checkout orchestrated-till orchestrated-shelf orchestrated-parcels)
endfunction()
quadrille_conducted_test(orchestrated_choreography_test SOURCES orchestrated_choreography_test.cpp
  DEPS quadrille::orchestrated_shop quadrille::runtime quadrille::postgres LABELS choreography TIMEOUT 120)
if(QUADRILLE_FAULT_POINTS)
  quadrille_conducted_test(conducted_kills_test SOURCES conducted_kills_test.cpp LABELS choreography TIMEOUT 300)
endif()
quadrille_conducted_test(conducted_patience_test SOURCES conducted_patience_test.cpp DEPS quadrille::test_prometheus LABELS choreography TIMEOUT 180)
add_dependencies(conducted_patience_test quadrille-tracker)
