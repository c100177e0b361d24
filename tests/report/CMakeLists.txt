quadrille_tests(report_tests IN browser_test
  SOURCES browser.cpp report_browser_test.cpp report_size_test.cpp
  DEPS quadrille::embedded quadrille::report QuadrilleDep::httplib nlohmann_json::nlohmann_json)
