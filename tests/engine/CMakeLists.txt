quadrille_contract(tickets_contract PROTOS tickets/desk.proto tickets/desk_events.proto tickets/till.proto tickets/till_events.proto)
quadrille_program(tickets SOURCES tickets_main.cpp DEPS tickets_contract quadrille::framework)
quadrille_test(engine_test SOURCES isolation_test.cpp interruption_test.cpp commands_test.cpp layout_test.cpp
  DEPS quadrille::dev PkgConfig::pqxx PkgConfig::httplib LABELS integration TIMEOUT 120)
add_dependencies(engine_test tickets quadrille)
quadrille_test(scheduler_test SOURCES scheduler_test.cpp DEPS quadrille::runtime LABELS unit)
