quadrille_library(core
  SOURCES backoff.cpp base64.cpp envelope.cpp key.cpp layout.cpp patient_clock.cpp random.cpp redact.cpp scope.cpp sha256.cpp stop_signals.cpp ../ports/store.cpp stream_name.cpp subject.cpp time_text.cpp trace_context.cpp utf8.cpp uuid.cpp
  PRIVATE OpenSSL::Crypto QuadrilleDep::uuid)
target_include_directories(quadrille_core PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/../include>)
target_compile_definitions(quadrille_core INTERFACE ${quadrille_steady_waits})
target_sources(quadrille_core PRIVATE ../ports/pending_timer.cpp hex.cpp hmac.cpp percent_encoding.cpp recurring.cpp sql_arrays.cpp sql_shape.cpp sql_tokens.cpp sql_values.cpp strict_json.cpp text_file.cpp worker_pool.cpp)
target_link_libraries(quadrille_core PRIVATE Iconv::Iconv nlohmann_json::nlohmann_json)

# A library of its own, so that the code generator does not load libcurl.
quadrille_library(url SOURCES url.cpp PRIVATE quadrille::core QuadrilleDep::curl)

# A library of its own, since it changes with every commit: what generates code must not be built again for that.
quadrille_library(version SOURCES version.cpp)
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS
  "QUADRILLE_VERSION=\"${PROJECT_VERSION}\";QUADRILLE_COMMIT=\"${quadrille_commit}\";QUADRILLE_COMMIT_DATE=\"${quadrille_commit_date}\";QUADRILLE_BUILT_WITH=\"${quadrille_built_with}\"")
