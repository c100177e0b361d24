# The card example with a resend window of seconds instead of hours, so that a provider can forget keys within a run.
set(card ${PROJECT_SOURCE_DIR}/services/card)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/contracts/card/card.proto)
file(READ ${PROJECT_SOURCE_DIR}/contracts/card/card.proto contract)
set(window "resend_within: { seconds: 15 }")  # resendWindowMs in orders.mjs
string(REPLACE "compensated_by: \"Refund\"" "compensated_by: \"Refund\", ${window}" contract "${contract}")
string(REPLACE "returns (PaymentRefunded);" "returns (PaymentRefunded) { option (quadrille.v1.step) = { ${window} }; }" contract "${contract}")
file(CONFIGURE OUTPUT card.proto CONTENT "${contract}")
quadrille_contract(hasty_card_contract PROTOS ${CMAKE_CURRENT_BINARY_DIR}/card.proto IMPORT_DIR ${CMAKE_CURRENT_BINARY_DIR})
quadrille_program(hasty-card SOURCES ${card}/main.cpp DEPS hasty_card_contract quadrille::framework quadrille::provider)
