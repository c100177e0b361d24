quadrille_library(simulation
  SOURCES cast.cpp simulation.cpp stage.cpp decision.cpp shrink.cpp ledger.cpp books.cpp verdict.cpp watched_store.cpp watched_broker.cpp
          variation.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::memory quadrille::runtime quadrille::shop_inventory quadrille::shop_order quadrille::shop_payment
       quadrille::shop_shipping quadrille::testing)
quadrille_tests(simulation_tests IN simulation_test
  SOURCES simulation_test.cpp explorer_test.cpp explorer.cpp
  DEPS ${quadrille_allocator} quadrille::coverage quadrille::simulation)
quadrille_contract(concert_contract
  PROTOS arcade.proto bakery.proto careless.proto cloakroom.proto concert.proto courier.proto diner.proto ferry.proto hotel.proto laundry.proto
         party.proto tab.proto taxi.proto turnstile.proto)
quadrille_merge_messages(concert_contract)
quadrille_tests(simulation_tests IN simulation_test
  SOURCES careless_programs_test.cpp failing_pivot_test.cpp item_timer_test.cpp needed_step_test.cpp pending_work_test.cpp one_stream_test.cpp
          queued_order_test.cpp sagas_of_one_aggregate_test.cpp shared_stream_test.cpp stream_order_test.cpp
  DEPS concert_contract quadrille::rerun quadrille::testing)
