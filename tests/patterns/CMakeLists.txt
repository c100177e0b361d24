quadrille_contract(patterns_contract PROTOS
  credit/orders_events.proto
  credit/customers.proto
  credit/orders.proto
  seats/hall_events.proto
  seats/checkout.proto
  seats/hall.proto
  basket/baskets_events.proto
  basket/stock.proto
  basket/baskets.proto
  retail/store_events.proto
  retail/billing.proto
  dunning/invoices.proto
  fees/fees_events.proto
  fees/fee-steps.proto
  trip/quotes.proto
  fair/fair.proto
  gala/gala.proto
  hire/hire.proto
  market/market_events.proto
  market/packer.proto
  meal/meal.proto
  parcel/parcel.proto
  plan/plan.proto
  ride/ride.proto
  loan/loans.proto)
quadrille_program(patterns SOURCES patterns_main.cpp DEPS patterns_contract quadrille::framework OpenSSL::Crypto QuadrilleDep::httplib)
quadrille_library(random_designs
  SOURCES random_design.cpp random_effects.cpp random_orchestration.cpp random_participant.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::orchestrator quadrille::runtime quadrille::testing)
quadrille_tests(patterns_tests IN unit_test
  SOURCES branching_calls_test.cpp calls_test.cpp changed_calls_test.cpp failing_callers_test.cpp recipes_test.cpp inputs_test.cpp
          interrupted_calls_test.cpp later_rounds_test.cpp model_test.cpp
          random_changes_test.cpp random_designs_test.cpp random_effects_test.cpp resent_commands_test.cpp step_errors_test.cpp
          verdicts_test.cpp
  DEPS patterns_contract quadrille::random_designs quadrille::checker quadrille::conform quadrille::evolution quadrille::runtime quadrille::testing
       quadrille::rerun quadrille::traffic nlohmann_json::nlohmann_json)
quadrille_tests(patterns_server_tests IN system_test
  SOURCES designs_test.cpp interfaces_test.cpp real_calls_test.cpp real_effects_test.cpp restored_calls_test.cpp
          submitted_calls_test.cpp tools_test.cpp
  DEPS patterns_contract quadrille::postgres quadrille::random_designs quadrille::dev quadrille::framework quadrille::jetstream quadrille::testing OpenSSL::Crypto QuadrilleDep::httplib
       QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
target_include_directories(patterns_contract INTERFACE ${PROJECT_SOURCE_DIR}/tests)
