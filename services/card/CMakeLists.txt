quadrille_contract(card_contracts PROTOS card.proto)
add_executable(card main.cpp)
target_link_libraries(card PRIVATE card_contracts quadrille::framework quadrille::provider)
