quadrille_library(asyncapi
  SOURCES address_pattern.cpp application.cpp channel.cpp connections.cpp design.cpp discovery.cpp documents.cpp
          findings.cpp known_keys.cpp message_name.cpp payload.cpp syntax_tree.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker
  PRIVATE nlohmann_json::nlohmann_json QuadrilleDep::yaml_cpp)
