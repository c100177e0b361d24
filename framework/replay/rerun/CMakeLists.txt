quadrille_library(rerun
  SOURCES as_recorded.cpp bench.cpp case_command.cpp compare.cpp disturbance.cpp ending.cpp fuzz.cpp moved_runs.cpp order.cpp plan.cpp recorded_outcome.cpp public_rerun.cpp rerun.cpp varied.cpp watched.cpp
    carried_events.cpp effect_comparison.cpp own_tables.cpp recording.cpp replayed_step.cpp retimed_timer.cpp step_records.cpp variation.cpp
  DEPS quadrille::api quadrille::casefile quadrille::runtime quadrille::memory quadrille::testing
  PRIVATE CLI11::CLI11 nlohmann_json::nlohmann_json)
