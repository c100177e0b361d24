# Queries a running deployment: its participants, consumers and registered contracts.
quadrille_library(asking
  SOURCES asker.cpp combined_contracts.cpp durables.cpp registry.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::core quadrille::jetstream quadrille::options
  PRIVATE quadrille::runtime nlohmann_json::nlohmann_json)
