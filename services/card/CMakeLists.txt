set(contracts ${PROJECT_SOURCE_DIR}/contracts/card)
quadrille_contract(card_contracts IMPORT_DIR ${contracts} PROTOS ${contracts}/card.proto)
add_executable(card main.cpp)
target_link_libraries(card PRIVATE card_contracts quadrille::framework quadrille::provider)
