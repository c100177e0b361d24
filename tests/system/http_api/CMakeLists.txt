# Lists, saga results, webhooks, callers and overload of a participant's HTTP API, on PostgreSQL.
quadrille_contract(stall_contract PROTOS stall.proto)
quadrille_contract(licence_contract PROTOS hire.proto licence.proto)
quadrille_tests(http_api_tests IN system_test
  SOURCES caller_test.cpp end_event_test.cpp later_result_test.cpp wait_rules_test.cpp list_test.cpp notice_test.cpp overload_test.cpp signature_test.cpp
  DEPS licence_contract stall_contract quadrille::memory quadrille::postgres quadrille::recover quadrille::runtime quadrille::validators QuadrilleDep::httplib
       QuadrilleDep::pq nlohmann_json::nlohmann_json)
