# Which ways through a choreography its tests have taken, and tests for the others.
quadrille_library(coverage
  SOURCES branches.cpp record.cpp report.cpp skeleton.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract
  PRIVATE quadrille::checker quadrille::scaffold)
