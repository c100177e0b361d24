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
  loan/loans.proto)
quadrille_program(patterns SOURCES patterns_main.cpp DEPS patterns_contract quadrille::framework OpenSSL::Crypto)
quadrille_test(patterns_test SOURCES recipes_test.cpp inputs_test.cpp model_test.cpp random_design.cpp random_designs_test.cpp
  DEPS patterns_contract quadrille::testing quadrille::runtime quadrille::checker quadrille::evolution quadrille::conform quadrille::traffic nlohmann_json::nlohmann_json LABELS unit TIMEOUT 300)
quadrille_test(patterns_servers_test SOURCES designs_test.cpp interfaces_test.cpp tools_test.cpp
  DEPS patterns_contract quadrille::framework quadrille::dev quadrille::jetstream PkgConfig::pqxx PkgConfig::httplib OpenSSL::Crypto
       nlohmann_json::nlohmann_json
  LABELS integration TIMEOUT 400)
add_dependencies(patterns_servers_test patterns quadrille quadrille-tracker)
target_include_directories(patterns_contract INTERFACE ${PROJECT_SOURCE_DIR}/tests)
