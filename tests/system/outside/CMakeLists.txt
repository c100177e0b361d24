quadrille_tests(outside_tests IN system_test
  SOURCES card_network.cpp card_payment.cpp outside_test.cpp
  DEPS quadrille::shop_inventory quadrille::shop_order quadrille::shop_payment quadrille::shop_shipping quadrille::testing
       QuadrilleDep::httplib)
