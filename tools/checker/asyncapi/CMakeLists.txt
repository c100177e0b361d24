quadrille_library(asyncapi
  SOURCES application.cpp design.cpp documents.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker
  PRIVATE nlohmann_json::nlohmann_json QuadrilleDep::yaml_cpp)
