quadrille_library(dev
  SOURCES exports.cpp local_provider.cpp program_file.cpp provision.cpp readiness.cpp restarter.cpp saved_settings.cpp
          step_failures.cpp system.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::embedded
  PRIVATE quadrille::migrate QuadrilleDep::pqxx QuadrilleDep::httplib nlohmann_json::nlohmann_json)
