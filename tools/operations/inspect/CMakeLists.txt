quadrille_library(inspect
  SOURCES judge_broker.cpp judge_database.cpp nats_facts.cpp permission_probe.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::checker quadrille::jetstream quadrille::postgres
  PRIVATE nlohmann_json::nlohmann_json)
