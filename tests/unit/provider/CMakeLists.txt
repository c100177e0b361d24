# The example's contract, with the provider's id in PaymentCharged.
set(purchase ${PROJECT_SOURCE_DIR}/contracts/purchase/purchase.proto)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${purchase})
file(READ ${purchase} billed)
string(REPLACE "package purchase" "package billed" billed "${billed}")
string(REGEX REPLACE "(message PaymentCharged [^}]*)}" "\\1string charge_id = 5; }" billed "${billed}")
file(CONFIGURE OUTPUT billed/billed.proto CONTENT "${billed}")
quadrille_contract(billed_contract PROTOS ${CMAKE_CURRENT_BINARY_DIR}/billed/billed.proto IMPORT_DIR ${CMAKE_CURRENT_BINARY_DIR}/billed)
quadrille_contract(vendors_contract PROTOS signup.proto vendors.proto)

quadrille_tests(provider_tests IN unit_test
  SOURCES description_test.cpp duplicates_test.cpp fake_test.cpp lost_money_test.cpp outage_test.cpp requests_test.cpp results_test.cpp
          access_token_test.cpp settings_test.cpp vendors_test.cpp
  DEPS billed_contract vendors_contract quadrille::certificates quadrille::provider quadrille::runtime quadrille::testing QuadrilleDep::httplib)
