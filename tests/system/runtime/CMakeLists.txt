# The runtime with real threads and the machine's clock, on ports in memory.
find_package(ZLIB REQUIRED)
quadrille_tests(threaded_tests IN system_test
  SOURCES control_test.cpp registrar_test.cpp relay_thread_test.cpp slow_steps_test.cpp span_exporter_test.cpp store_clock_test.cpp
          state_query_test.cpp vitals_test.cpp asker_test.cpp
  DEPS quadrille::asking quadrille::certificates quadrille::memory quadrille::runtime quadrille::shop_payment QuadrilleDep::httplib
       nlohmann_json::nlohmann_json ZLIB::ZLIB)
