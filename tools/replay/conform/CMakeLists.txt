quadrille_library(conform
  SOURCES conformance.cpp overlay.cpp report.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::traffic quadrille::graph
  PRIVATE nlohmann_json::nlohmann_json)
