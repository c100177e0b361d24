quadrille_contract(meters_contract
  PROTOS meters/audit.proto meters/audit_events.proto meters/ledger.proto meters/ledger_events.proto meters/sensor_events.proto)
quadrille_merge_messages(meters_contract)
quadrille_program(meters SOURCES meters_main.cpp DEPS meters_contract quadrille::framework)
quadrille_tests(traffic_tests IN traffic_test
  SOURCES followed_reset_test.cpp limits_test.cpp stream_reset_test.cpp
  DEPS meters_contract quadrille::core quadrille::dev quadrille::jetstream nlohmann_json::nlohmann_json QuadrilleDep::nats QuadrilleDep::pqxx)
