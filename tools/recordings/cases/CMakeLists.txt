quadrille_library(cases
  SOURCES collect.cpp course.cpp course_text.cpp descriptors.cpp frame_cache.cpp program.cpp redact.cpp scratch_server.cpp set_field.cpp show.cpp tally.cpp test_answers.cpp test_text.cpp vary.cpp
    debugger.cpp history_client.cpp saga_finder.cpp stream_windows.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::casefile quadrille::checker quadrille::embedded quadrille::traffic
  PRIVATE quadrille::asking quadrille::deploy quadrille::postgres quadrille::runtime quadrille::migrate quadrille::replay quadrille::terminal PkgConfig::pqxx nlohmann_json::nlohmann_json)
