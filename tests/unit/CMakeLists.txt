quadrille_test(core_test
  SOURCES core/backoff_test.cpp core/envelope_test.cpp core/key_test.cpp core/patient_clock_test.cpp core/recent_test.cpp core/redact_test.cpp core/sha256_test.cpp core/subject_test.cpp core/time_text_test.cpp
          core/trace_context_test.cpp core/utf8_test.cpp core/uuid_test.cpp
  DEPS quadrille::core LABELS unit)
quadrille_contract(reminder_contract PROTOS services/reminder/v1/reminder.proto IMPORT_DIR services)
quadrille_test(services_test
  SOURCES services/inventory_test.cpp services/order_test.cpp services/payment_test.cpp services/reminder_test.cpp services/shipping_test.cpp
  DEPS reminder_contract quadrille::testing quadrille::shop_order quadrille::shop_payment quadrille::shop_inventory quadrille::shop_shipping LABELS unit)
quadrille_test(runtime_test
  SOURCES runtime/configuration_test.cpp runtime/control_test.cpp runtime/dispatcher_test.cpp runtime/edge_test.cpp runtime/lease_round_test.cpp runtime/part_test.cpp runtime/personal_text_test.cpp runtime/registrar_test.cpp runtime/relay_test.cpp runtime/slow_steps_test.cpp runtime/snapshot_test.cpp runtime/step_context_test.cpp runtime/store_clock_test.cpp runtime/supervision_test.cpp runtime/timers_test.cpp
          runtime/versions_test.cpp runtime/vitals_test.cpp
  DEPS quadrille::runtime CLI11::CLI11 quadrille::asking quadrille::memory quadrille::test_support quadrille::shop_payment quadrille::shop_order PkgConfig::httplib nlohmann_json::nlohmann_json LABELS unit)
quadrille_test(http_test SOURCES http/http_server_test.cpp http/rate_test.cpp DEPS quadrille::http PkgConfig::httplib LABELS unit)
quadrille_test(saga_test SOURCES saga/act_test.cpp saga/tracker_client_test.cpp DEPS quadrille::saga quadrille::http LABELS unit)
quadrille_test(replication_test
  SOURCES postgres/event_rows_test.cpp postgres/log_queue_test.cpp postgres/pgoutput_test.cpp
  DEPS quadrille::postgres LABELS unit)
quadrille_test(contract_test SOURCES contract/build_test.cpp contract/cpp_names_test.cpp contract/fingerprint_test.cpp contract/plugin_test.cpp contract/read_test.cpp DEPS quadrille::checker quadrille::embedded shop_contracts LABELS unit)
add_dependencies(contract_test protoc-gen-quadrille)
quadrille_test(replay_test SOURCES replay/progress_test.cpp replay/stepper_test.cpp replay/timeline_test.cpp DEPS quadrille::checker quadrille::replay quadrille::terminal shop_contracts LABELS unit)
quadrille_test(scaffold_test SOURCES scaffold/scaffold_test.cpp DEPS quadrille::scaffold quadrille::embedded LABELS unit)
quadrille_test(terminal_test SOURCES terminal/table_test.cpp DEPS quadrille::telemetry quadrille::terminal LABELS unit)
quadrille_test(embedded_test SOURCES embedded/free_port_test.cpp DEPS quadrille::embedded quadrille::http LABELS unit)
quadrille_test(temporary_test SOURCES temporary/temporary_path_test.cpp DEPS quadrille::embedded LABELS unit)
quadrille_test(graph_test SOURCES graph/layout_test.cpp graph/svg_test.cpp DEPS quadrille::graph LABELS unit)
add_subdirectory(evolution)
add_subdirectory(conform)
add_subdirectory(inspect)
add_subdirectory(tracker)
add_subdirectory(rerun)
add_subdirectory(archive)
add_subdirectory(republish)
add_subdirectory(pager)
quadrille_test(orchestrator_test SOURCES orchestrator/engine_test.cpp DEPS quadrille::orchestrator LABELS unit)
quadrille_test(orchestrated_test SOURCES services/orchestrated_test.cpp services/orchestrated_laws_test.cpp DEPS quadrille::testing quadrille::runtime quadrille::memory quadrille::orchestrated_shop LABELS unit)

# The checkout asks for money and stock at once, and may remember little.
quadrille_checkout_variant(beside_checkout
  "compensated_by: " "group: \"both\", compensated_by: "
  "orchestration\\) = {}" "orchestration) = { context_limit: 60 }")
quadrille_test(conducted_beside_test SOURCES services/conducted_beside_test.cpp DEPS quadrille::beside_checkout quadrille::testing quadrille::orchestrated_shop LABELS unit)

# The checkout's pivot is to have the stock reserved, which may be refused for as long as there is none.
quadrille_checkout_variant(scarce_checkout
  "kind: PIVOT" "kind: RETRIABLE"
  "kind: COMPENSATABLE, compensated_by: \"Release\", timeout: . after: . seconds: 900 . ." "kind: PIVOT")
quadrille_test(conducted_pivot_test SOURCES services/conducted_pivot_test.cpp DEPS quadrille::scarce_checkout quadrille::testing quadrille::orchestrated_shop LABELS unit)
