quadrille_library(deploy
  SOURCES durables.cpp permissions.cpp registry.cpp repartition.cpp retire.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::jetstream
  PRIVATE quadrille::checker nlohmann_json::nlohmann_json)
