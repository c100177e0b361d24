quadrille_tests(tracker_tests IN system_test
  SOURCES hostile_test.cpp rebuild_test.cpp tables_pg_test.cpp tracker_test.cpp incident_test.cpp
  DEPS quadrille::checker quadrille::contract quadrille::deploy quadrille::embedded quadrille::jetstream quadrille::saga
       quadrille::shop_load quadrille::test_prometheus quadrille::test_support quadrille::test_traffic quadrille::tracker
       QuadrilleDep::httplib QuadrilleDep::pqxx)


