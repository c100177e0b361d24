# Drives the reference shop and checks what must hold of it: for the demo and the choreography tests.
quadrille_library(shop_opening SOURCES shop_opening.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tests/support/shop
  DEPS quadrille::dev PRIVATE QuadrilleDep::pqxx)
quadrille_library(shop_load
  SOURCES audit.cpp load.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests/support/shop
  DEPS quadrille::shop_opening
  PRIVATE quadrille::jetstream QuadrilleDep::pqxx QuadrilleDep::httplib nlohmann_json::nlohmann_json shop_contracts)
quadrille_program(shop-demo SOURCES demo.cpp DEPS quadrille::version quadrille::shop_load CLI11::CLI11)
