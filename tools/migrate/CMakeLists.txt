quadrille_library(migrate
  SOURCES connect.cpp dependents.cpp log_tailing.cpp migrate.cpp migration_file.cpp privileges.cpp provision.cpp service_group.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::core
  PRIVATE quadrille::data quadrille::postgres QuadrilleDep::pqxx QuadrilleDep::pq)
