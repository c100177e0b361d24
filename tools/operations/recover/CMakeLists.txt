quadrille_library(recover
  SOURCES deployment.cpp lost_copies.cpp recover.cpp restore.cpp restored_calls.cpp saga_rows.cpp stream_comparison.cpp
          topology_repair.cpp unrecorded_events.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::recovery
  PRIVATE quadrille::embedded quadrille::terminal quadrille::traffic nlohmann_json::nlohmann_json)
