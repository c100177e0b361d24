set(short ${PROJECT_SOURCE_DIR}/services/purchase)
quadrille_contract(errand_contract PROTOS courier.proto decimal.proto deposit.proto errand.proto fallback.proto lease.proto leave.proto lone_payout.proto numbered.proto recharge.proto
  fallback_pivot.proto open_approval.proto overdue_timer.proto payout.proto pending.proto pending_credit.proto pending_loop.proto pending_orchestrated.proto pending_pivot.proto
  pending_retry.proto pickup.proto reminder_arms_expiry.proto rematch.proto seating.proto second_card.proto signing.proto toll.proto remittance.proto two_loops.proto voucher.proto withdrawal.proto)
quadrille_merge_messages(errand_contract)
# The example's contract with the id of a charge in PaymentCharged.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/contracts/purchase/purchase.proto)
file(READ ${PROJECT_SOURCE_DIR}/contracts/purchase/purchase.proto card)
string(REPLACE "package purchase" "package card" card "${card}")
string(REGEX REPLACE "(message PaymentCharged [^}]*)}" "\\1string charge_id = 5; }" card "${card}")
file(CONFIGURE OUTPUT card/card.proto CONTENT "${card}")
quadrille_contract(card_contract PROTOS ${CMAKE_CURRENT_BINARY_DIR}/card/card.proto IMPORT_DIR ${CMAKE_CURRENT_BINARY_DIR}/card)

quadrille_tests(short_tests IN unit_test
  SOURCES base_class_test.cpp cancel_test.cpp card_test.cpp contract_test.cpp explore_test.cpp integer_key_test.cpp open_events_test.cpp pending_designs_test.cpp pending_explore_test.cpp pending_test.cpp plain_events_test.cpp resent_command_test.cpp retry_test.cpp seating_test.cpp signing_test.cpp slips_test.cpp rules_test.cpp ruling_test.cpp steps_test.cpp stopped_steps_test.cpp two_loops_test.cpp wait_endings_test.cpp waiting_test.cpp
          ${short}/steps_test.cpp
  DEPS card_contract checkout_example_contract errand_contract purchase_contract quadrille::provider quadrille::checker quadrille::embedded quadrille::orchestrator quadrille::runtime quadrille::memory quadrille::testing)
target_include_directories(short_tests PRIVATE ${short})
target_compile_definitions(short_tests PRIVATE PURCHASE_STEPS_HEADER="${PROJECT_BINARY_DIR}/services/purchase/generated/purchase.steps.hpp")
