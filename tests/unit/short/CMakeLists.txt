set(short ${PROJECT_SOURCE_DIR}/services/purchase)
quadrille_contract(errand_contract PROTOS decimal.proto deposit.proto errand.proto lease.proto rematch.proto replan.proto voucher.proto)
quadrille_tests(short_tests IN unit_test
  SOURCES contract_test.cpp explore_test.cpp missing_event_test.cpp rules_test.cpp ruling_test.cpp steps_test.cpp ${short}/steps_test.cpp
  DEPS errand_contract purchase_contract quadrille::embedded quadrille::orchestrator quadrille::runtime quadrille::memory quadrille::testing)
target_include_directories(short_tests PRIVATE ${short})
