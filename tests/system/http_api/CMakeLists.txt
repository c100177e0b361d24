# Lists, saga results, webhooks, callers and overload of a participant's HTTP API, on PostgreSQL.
quadrille_contract(stall_contract PROTOS stall.proto)
quadrille_contract(licence_contract PROTOS hire.proto licence.proto seat.proto)
set(libraries licence_contract stall_contract quadrille::memory quadrille::postgres quadrille::runtime quadrille::validators
  QuadrilleDep::httplib QuadrilleDep::pq nlohmann_json::nlohmann_json)
quadrille_tests(http_api_tests IN system_test SOURCES overload_test.cpp slow_list_test.cpp DEPS ${libraries})
# These are behind guarantees, so the quick run has them.
quadrille_tests(ports_tests IN ports_test
  SOURCES caller_test.cpp concurrent_work_test.cpp later_result_test.cpp wait_rules_test.cpp notice_test.cpp signature_test.cpp
          own_wait_test.cpp inquiries_test.cpp end_event_test.cpp event_shapes_test.cpp masked_rerun_test.cpp list_test.cpp
          notice_meaning_test.cpp
  DEPS ${libraries} quadrille::lookup quadrille::provider quadrille::recover)
