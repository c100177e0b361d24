quadrille_library(deploy
  SOURCES permissions.cpp repartition.cpp retire.cpp worker_process.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::asking quadrille::contract quadrille::jetstream
  PRIVATE quadrille::checker nlohmann_json::nlohmann_json)
