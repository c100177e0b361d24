quadrille_tests(runtime_tests IN runtime_test
  SOURCES dispatcher_test.cpp edge_test.cpp lease_round_test.cpp otel_variables_test.cpp part_test.cpp
          personal_text_test.cpp relay_test.cpp scheduler_test.cpp call_decision_test.cpp step_context_test.cpp
          supervision_test.cpp catch_up_test.cpp timer_rule_test.cpp timers_test.cpp verdict_test.cpp versions_test.cpp
          webhook_body_test.cpp call_races_test.cpp engine_races_test.cpp memory_broker_test.cpp
  DEPS quadrille::asking quadrille::memory quadrille::runtime quadrille::shop_order quadrille::shop_payment
       CLI11::CLI11 QuadrilleDep::httplib nlohmann_json::nlohmann_json)
quadrille_tests(engine_bench_tests IN runtime_test
  SOURCES backlog_test.cpp crashes_test.cpp external_events_test.cpp inbox_test.cpp rejected_events_test.cpp
          reruns_test.cpp step_session_test.cpp step_spans_test.cpp submit_test.cpp watchdog_test.cpp
          call_states_test.cpp dispatch_rounds_test.cpp join_test.cpp saga_facts_test.cpp waiting_room_test.cpp
  DEPS patterns_contract quadrille::memory quadrille::runtime spdlog::spdlog)
quadrille_tests(transcript_tests IN runtime_test
  SOURCES stories_test.cpp ../../support/patterns/mix_store.cpp
  DEPS errand_contract licence_contract patterns_contract quadrille::orchestrator quadrille::runtime quadrille::testing spdlog::spdlog)
quadrille_tests(text_tests IN runtime_test
  SOURCES configuration_test.cpp missed_range_test.cpp rule_tables_test.cpp snapshot_test.cpp texts_test.cpp
  DEPS errand_contract licence_contract stall_contract quadrille::embedded quadrille::memory quadrille::runtime quadrille::shop_payment
       nlohmann_json::nlohmann_json)
