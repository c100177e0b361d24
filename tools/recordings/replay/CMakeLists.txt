quadrille_library(replay
  SOURCES decode.cpp mermaid.cpp personal.cpp stepper.cpp stream_history.cpp timeline.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::core quadrille::history quadrille::options protobuf::libprotobuf nlohmann_json::nlohmann_json
  PRIVATE quadrille::terminal)
