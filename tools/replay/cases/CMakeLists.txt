# Finds a saga, collects it and reruns it. `quadrille replay` needs only this part.
quadrille_library(lookup
  SOURCES collect.cpp course.cpp descriptors.cpp expired_events.cpp frame_cache.cpp history_client.cpp masked_text.cpp
          other_sagas.cpp played_reports.cpp program.cpp saga_finder.cpp saga_rerun.cpp scratch_server.cpp
          set_field.cpp stream_windows.cpp vary.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::casefile quadrille::checker quadrille::traffic
  PRIVATE quadrille::asking quadrille::embedded quadrille::postgres quadrille::replay quadrille::runtime
          quadrille::migrate quadrille::terminal QuadrilleDep::pqxx nlohmann_json::nlohmann_json)

quadrille_library(cases
  SOURCES course_text.cpp debugger.cpp ending_tally.cpp footprint.cpp forecast.cpp prediction.cpp redact.cpp
          shared_streams.cpp sharing.cpp show.cpp tally.cpp test_answers.cpp test_text.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::embedded quadrille::lookup
  PRIVATE quadrille::asking quadrille::postgres quadrille::runtime quadrille::migrate quadrille::replay
          quadrille::terminal QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
