quadrille_library(saga SOURCES act.cpp show.cpp tracker_client.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tools DEPS quadrille::core nlohmann_json::nlohmann_json PRIVATE quadrille::http quadrille::terminal)
