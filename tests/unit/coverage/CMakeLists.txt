quadrille_tests(checker_tests IN tools_test
  SOURCES coverage_test.cpp
  DEPS quadrille::checker quadrille::coverage quadrille::embedded)
