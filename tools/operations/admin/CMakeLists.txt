quadrille_library(admin
  SOURCES broker_health.cpp external_health.cpp members.cpp show.cpp survey.cpp survey_show.cpp text.cpp trace.cpp trace_show.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::core quadrille::options quadrille::jetstream quadrille::replay nlohmann_json::nlohmann_json
  PRIVATE quadrille::asking quadrille::checker quadrille::contract quadrille::deploy quadrille::terminal)
