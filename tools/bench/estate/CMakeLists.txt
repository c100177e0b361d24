quadrille_library(estate
  SOURCES asyncapi_system.cpp estate.cpp saga_text.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools)
