quadrille_test(store_contract_test
  SOURCES store_contract_test.cpp store_events_test.cpp store_inbox_test.cpp store_names_test.cpp store_coordination_test.cpp
  DEPS quadrille::memory quadrille::postgres quadrille::test_support LABELS contract)
quadrille_test(broker_contract_test SOURCES broker_contract_test.cpp request_reply_test.cpp DEPS quadrille::memory quadrille::jetstream quadrille::embedded LABELS contract)
quadrille_test(relay_contract_test
  SOURCES relay_contract_test.cpp relay_log_test.cpp
  DEPS quadrille::runtime quadrille::postgres quadrille::jetstream quadrille::migrate quadrille::test_support PkgConfig::pqxx LABELS contract TIMEOUT 180)
quadrille_test(beginning_test SOURCES beginning_test.cpp
  DEPS quadrille::runtime quadrille::memory quadrille::postgres quadrille::jetstream quadrille::embedded quadrille::test_support quadrille::shop_payment quadrille::shop_order LABELS contract)
