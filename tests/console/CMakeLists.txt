quadrille_test(console_test
  SOURCES browser.cpp console_system.cpp acts_browser_test.cpp console_browser_test.cpp console_size_test.cpp exposure_test.cpp on_call_browser_test.cpp reverse_proxy_test.cpp
  DEPS quadrille::certificates quadrille::test_prometheus quadrille::shop_load quadrille::jetstream quadrille::deploy quadrille::traffic quadrille::embedded PkgConfig::httplib PkgConfig::pqxx nlohmann_json::nlohmann_json
  LABELS browser TIMEOUT 300)
add_dependencies(console_test quadrille quadrille-tracker shop-order shop-payment shop-inventory shop-shipping)
quadrille_test(console_unit_test SOURCES access_test.cpp DEPS quadrille::embedded quadrille::tracker LABELS unit)
