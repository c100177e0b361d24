# The engine is pure; the participant around it is what generated code derives from.
quadrille_library(orchestrator
  SOURCES engine.cpp orchestrator.cpp
  DEPS quadrille::api quadrille::core quadrille::contract)
