quadrille_library(graph
  SOURCES dot.cpp drawing.cpp graphml.cpp layers.cpp layout.cpp loops.cpp mermaid.cpp order.cpp outline.cpp scenario.cpp sequence.cpp shape.cpp svg.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker)
