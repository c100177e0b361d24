# Participants that are not written with the framework.
quadrille_tests(interop_tests IN system_test
  SOURCES interop_test.cpp
  DEPS quadrille::jetstream quadrille::shop_load quadrille::validators QuadrilleDep::pqxx)
