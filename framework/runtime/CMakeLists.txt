# Of the command line alone, so that what generates code can have a manual too without waiting for the rest.
quadrille_library(manual SOURCES config/manual.cpp DEPS CLI11::CLI11)

# The loops, over the ports alone.
quadrille_library(runtime
  SOURCES
    commands/command_runner.cpp
    commands/command_request.cpp
    commands/edge_service.cpp
    commands/command_job.cpp
    commands/responses.cpp
    commands/saga_result.cpp
    commands/submitted_calls.cpp
    commands/openapi.cpp
    common/fault_point.cpp
    config/common_options.cpp
    config/configuration.cpp
    config/environment.cpp
    config/settings.cpp
    config/step_limit_text.cpp
    config/settings_file.cpp
    config/tracing.cpp
    control/acts.cpp
    control/call_acts.cpp
    control/control.cpp
    control/control_messages.cpp
    control/database_probe.cpp
    control/desk.cpp
    control/health_monitor.cpp
    control/history_query.cpp
    control/questions.cpp
    control/registrar.cpp
    control/vitals.cpp
    delivery/beginning.cpp
    delivery/dispatcher.cpp
    delivery/message_jobs.cpp
    delivery/external_event.cpp
    delivery/importer.cpp
    delivery/left_to_newer.cpp
    delivery/waiting_room.cpp
    engine/engine.cpp
    engine/gate.cpp
    engine/job.cpp
    engine/key_guard.cpp
    engine/scheduler.cpp
    engine/step_profiles.cpp
    engine/step_session.cpp
    engine/step_transaction.cpp
    engine/timer_retry.cpp
    engine/watchdog.cpp
    engine/worker_pool.cpp
    leases/lease_keeper.cpp
    leases/lease_round.cpp
    outbox/exporter.cpp
    outbox/relay.cpp
    service/loops.cpp
    service/metered_broker.cpp
    service/service.cpp
    service/store_clock.cpp
    steps/calls/call_journal.cpp
    steps/calls/past_calls.cpp
    steps/calls/step_calls.cpp
    steps/edited_retry.cpp
    steps/effect_step.cpp
    steps/event_handler.cpp
    steps/exports.cpp
    steps/failure.cpp
    steps/hand.cpp
    steps/part.cpp
    steps/join.cpp
    steps/rounds.cpp
    steps/timer_plan.cpp
    steps/waits.cpp
    steps/patience.cpp
    steps/personal_text.cpp
    steps/side_rows.cpp
    steps/step_context.cpp
    steps/step_recorder.cpp
    steps/step_spans.cpp
    steps/supervision.cpp
    steps/tally.cpp
    steps/unit_of_work.cpp
    timers/sweeper.cpp
    timers/timer_job.cpp
  DEPS quadrille::api quadrille::core quadrille::contract quadrille::telemetry quadrille::http Threads::Threads
  PRIVATE quadrille::version quadrille::manual CLI11::CLI11 nlohmann_json::nlohmann_json)
target_compile_definitions(quadrille_runtime PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}" $<$<BOOL:${QUADRILLE_FAULT_POINTS}>:QUADRILLE_FAULT_POINTS>)
set_target_properties(quadrille_runtime PROPERTIES UNITY_BUILD_BATCH_SIZE 19)  # an edit recompiles a quarter
