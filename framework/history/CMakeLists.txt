quadrille_library(history
  SOURCES cancellation.cpp declared.cpp fan_outs.cpp generated_steps.cpp graph.cpp instances.cpp ledger.cpp order.cpp rules.cpp later_results.cpp standing.cpp state_names.cpp supervision.cpp violations.cpp
  DEPS quadrille::contract quadrille::core quadrille::options)
