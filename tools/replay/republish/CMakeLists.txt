quadrille_library(republish
  SOURCES pace.cpp renew.cpp republisher.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::core)
