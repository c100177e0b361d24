# A planted bug: a payment that voids what it has captured, and recorded traffic of it.
quadrille_library(double_void
  SOURCES double_void.cpp recorded_shop.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::shop_payment quadrille::shop_order quadrille::shop_inventory quadrille::shop_shipping quadrille::saga_recorder)
quadrille_program(shop-payment-double-void SOURCES double_void_main.cpp DEPS quadrille::double_void quadrille::framework)
quadrille_program(record-shop SOURCES record_shop_main.cpp DEPS quadrille::double_void quadrille::traffic)

if(QUADRILLE_SANITIZE)  # the test builds a mended service as a reader of the page does, who has none
  return()
endif()
quadrille_tests(walkthrough_tests IN system_test
  SOURCES walkthrough_test.cpp
  DEPS quadrille::embedded)
