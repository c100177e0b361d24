# The pages say what is so.
quadrille_tests(docs_tests IN system_test
  SOURCES docs_test.cpp running_pages_test.cpp page_blocks.cpp
  DEPS quadrille::embedded quadrille::telemetry nlohmann_json::nlohmann_json)

quadrille_contract(manual_contracts IMPORT_DIR examples
  PROTOS examples/booking.proto examples/cart.proto examples/holiday.proto examples/invoice.proto examples/lending.proto
         examples/offer.proto examples/transfer.proto)
quadrille_tests(example_tests IN system_test
  SOURCES examples_test.cpp
  DEPS manual_contracts quadrille::orchestrator quadrille::testing OpenSSL::Crypto)
