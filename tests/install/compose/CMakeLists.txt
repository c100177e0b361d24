# What compose/ says, proven without containers: real servers with its files, the real readers of its formats.
quadrille_tests(compose_tests IN system_test
  SOURCES alerts_test.cpp files_test.cpp image_test.cpp metric_names_test.cpp servers_test.cpp
  DEPS quadrille::jetstream quadrille::shop_load quadrille::validators QuadrilleDep::httplib QuadrilleDep::pqxx
       nlohmann_json::nlohmann_json)
