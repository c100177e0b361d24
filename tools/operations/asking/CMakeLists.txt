quadrille_library(asking
  SOURCES asker.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::core quadrille::options
  PRIVATE quadrille::runtime)
