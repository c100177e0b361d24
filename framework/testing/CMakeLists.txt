quadrille_library(testing
  SOURCES choreography.cpp coverage_record.cpp replayed.cpp saga_state.cpp scenario.cpp witness.cpp world.cpp
  DEPS quadrille::api PRIVATE quadrille::runtime quadrille::memory)
