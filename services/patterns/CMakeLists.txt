# The examples of framework/docs/guides/patterns.md.
set(contracts ${PROJECT_SOURCE_DIR}/contracts/patterns)
set(patterns aftersale board booking cart holiday invoice lending offer parts render subscription transfer)
list(TRANSFORM patterns REPLACE ".+" "${contracts}/\\0.proto")
quadrille_contract(manual_contracts IMPORT_DIR ${contracts} PROTOS ${patterns})
quadrille_merge_messages(manual_contracts)
target_include_directories(manual_contracts INTERFACE ${PROJECT_SOURCE_DIR}/services)

# Two sagas that share a participant.
set(store giveback sale shelf shelf_events)
list(TRANSFORM store REPLACE ".+" "${contracts}/store/\\0.proto")
quadrille_contract(store_contracts IMPORT_DIR ${contracts}/store PROTOS ${store})
quadrille_merge_messages(store_contracts)

# The example of framework/docs/guides/timeouts.md.
quadrille_contract(checkout_example_contract IMPORT_DIR ${contracts} PROTOS ${contracts}/checkout.proto)
target_include_directories(checkout_example_contract INTERFACE ${PROJECT_SOURCE_DIR}/services)

# A back office that extends the long form of the three-step example.
string(APPEND QUADRILLE_CONTRACTS_DIR ":${PROJECT_SOURCE_DIR}/tools/scaffold/example/contracts")  # protoc's import path, in this folder only
quadrille_contract(office_contracts IMPORT_DIR ${contracts}/webshop
  PROTOS ${contracts}/webshop/office/v1/office.proto ${contracts}/webshop/office/v1/office_events.proto DEPS webshop_contracts)
quadrille_merge_messages(office_contracts)
target_include_directories(office_contracts INTERFACE ${PROJECT_SOURCE_DIR}/services)
