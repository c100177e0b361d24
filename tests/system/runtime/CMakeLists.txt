# The runtime with real threads and the machine's clock, on ports in memory, and what operators see of it.
quadrille_contract(order_board_contract PROTOS order_board.proto DEPS shop_contracts)
quadrille_tests(threaded_tests IN ports_test
  SOURCES asker_test.cpp backfill_test.cpp common_options_test.cpp control_test.cpp desk_test.cpp manual_page_test.cpp
          registrar_test.cpp relay_thread_test.cpp slow_steps_test.cpp span_exporter_test.cpp state_query_test.cpp
          store_clock_test.cpp vitals_test.cpp
  DEPS order_board_contract quadrille::asking quadrille::manual quadrille::memory quadrille::postgres quadrille::runtime
       quadrille::shop_payment QuadrilleDep::httplib nlohmann_json::nlohmann_json)
# These need the openssl program, which the quick run does not install.
find_package(ZLIB REQUIRED)
quadrille_tests(http_api_tests IN system_test SOURCES span_exporter_tls_test.cpp
  DEPS quadrille::certificates quadrille::runtime QuadrilleDep::httplib ZLIB::ZLIB)
