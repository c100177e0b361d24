quadrille_library(graph
  SOURCES dot.cpp drawing.cpp graphml.cpp graphviz.cpp labels.cpp layout_input.cpp layout.cpp loops.cpp mermaid.cpp outline.cpp paths.cpp scenario.cpp sequence.cpp shape.cpp svg.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker
  PRIVATE quadrille::embedded nlohmann_json::nlohmann_json)
