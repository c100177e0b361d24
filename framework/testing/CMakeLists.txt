quadrille_library(testing
  SOURCES call_explorer.cpp choreography.cpp coverage_record.cpp provider.cpp replayed.cpp scenario.cpp witness.cpp world.cpp
  DEPS quadrille::api PRIVATE quadrille::runtime quadrille::memory)
