# Implements quadrille/testing/database.hpp.
quadrille_library(testing_postgres
  SOURCES database.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/framework/include
  DEPS quadrille::testing
  PRIVATE quadrille::embedded quadrille::migrate quadrille::postgres QuadrilleDep::pqxx)
target_compile_definitions(quadrille_testing_postgres PUBLIC
  $<BUILD_INTERFACE:QUADRILLE_FRAMEWORK_MIGRATIONS="${PROJECT_SOURCE_DIR}/migrations/framework">)
