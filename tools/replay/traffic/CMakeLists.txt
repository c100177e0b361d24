quadrille_library(traffic
  SOURCES event_json.cpp ndjson.cpp sources.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::archive quadrille::checker quadrille::core quadrille::jetstream
  PRIVATE quadrille::postgres nlohmann_json::nlohmann_json)
