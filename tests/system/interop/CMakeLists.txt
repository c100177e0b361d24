# Participants that are not written with the framework.
quadrille_contract(quotes_contract PROTOS quotes.proto)
quadrille_tests(interop_tests IN system_test
  SOURCES interop_test.cpp late_reply_test.cpp
  DEPS quotes_contract quadrille::testing quadrille::jetstream quadrille::shop_load quadrille::validators QuadrilleDep::pqxx)
