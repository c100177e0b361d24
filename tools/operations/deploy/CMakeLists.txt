quadrille_library(deploy
  SOURCES external_contracts.cpp misread_events.cpp permissions.cpp repartition.cpp retire.cpp worker_process.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::asking quadrille::checker quadrille::contract quadrille::jetstream
  PRIVATE nlohmann_json::nlohmann_json)
