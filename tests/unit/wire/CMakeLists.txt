add_subdirectory(proto)
quadrille_tests(core_tests IN unit_test
  SOURCES golden_events_test.cpp wire_test.cpp upcast_test.cpp
  DEPS legacy_messages quadrille::core quadrille::rerun quadrille::shop_payment shop_contracts)
