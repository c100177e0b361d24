quadrille_library(deploy
  SOURCES durables.cpp permissions.cpp registry.cpp retire.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::jetstream
  PRIVATE nlohmann_json::nlohmann_json)
