quadrille_library(recover
  SOURCES catch_up.cpp deployment.cpp erased_sagas.cpp lost_copies.cpp missed_expiry.cpp recover.cpp removal_lock.cpp
          restore.cpp restored_calls.cpp returned_values.cpp
          running_steps.cpp saga_rows.cpp stream_comparison.cpp stream_erasure.cpp
          topology_repair.cpp unrecorded_events.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::recovery
  PRIVATE quadrille::embedded quadrille::erasure quadrille::terminal quadrille::traffic nlohmann_json::nlohmann_json
          QuadrilleDep::pq)
