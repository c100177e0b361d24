quadrille_library(dev
  SOURCES exports.cpp provision.cpp saved_settings.cpp system.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::embedded
  PRIVATE quadrille::migrate QuadrilleDep::pqxx QuadrilleDep::httplib)
