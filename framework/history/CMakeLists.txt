quadrille_library(history
  SOURCES declared.cpp fan_outs.cpp graph.cpp instances.cpp ledger.cpp order.cpp standing.cpp supervision.cpp
  DEPS quadrille::contract quadrille::core quadrille::options)
