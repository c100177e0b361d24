# Commands that remove data from all stores of a deployment.
quadrille_library(lifecycle
  SOURCES aggregates.cpp archive_files.cpp archived_traces.cpp assessment.cpp erase.cpp expire.cpp person_search.cpp
          saved_evidence.cpp stored_sagas.cpp surroundings.cpp unassigned_sagas.cpp verified_archive.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::archive quadrille::erasure quadrille::recover
  PRIVATE quadrille::history quadrille::terminal nlohmann_json::nlohmann_json QuadrilleDep::pq)
