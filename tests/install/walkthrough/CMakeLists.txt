# A planted bug: a payment that voids what it has captured, and recorded traffic of it.
quadrille_library(double_void
  SOURCES double_void.cpp recorded_shop.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tests
  DEPS quadrille::shop_payment quadrille::shop_order quadrille::shop_inventory quadrille::shop_shipping quadrille::saga_recorder)
quadrille_program(shop-payment-double-void SOURCES double_void_main.cpp DEPS quadrille::double_void quadrille::framework)
