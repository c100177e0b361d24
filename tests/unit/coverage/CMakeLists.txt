quadrille_tests(coverage_tests IN tools_test
  SOURCES coverage_test.cpp
  DEPS quadrille::checker quadrille::coverage quadrille::embedded)
