# Lists and saga results of a participant's HTTP API, on PostgreSQL.
quadrille_contract(stall_contract PROTOS stall.proto)
quadrille_tests(http_api_tests IN system_test
  SOURCES end_event_test.cpp list_test.cpp
  DEPS stall_contract quadrille::memory quadrille::postgres quadrille::runtime quadrille::validators QuadrilleDep::httplib
       QuadrilleDep::pq nlohmann_json::nlohmann_json)
