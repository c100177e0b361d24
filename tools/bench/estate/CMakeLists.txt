quadrille_library(estate
  SOURCES estate.cpp saga_text.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools)
