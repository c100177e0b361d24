quadrille_library(export
  SOURCES alert_rules.cpp asyncapi.cpp canvas.cpp streams.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker quadrille::graph
  PRIVATE quadrille::jetstream nlohmann_json::nlohmann_json)
