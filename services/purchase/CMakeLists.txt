quadrille_contract(purchase_contract PROTOS purchase.proto)
add_executable(purchase main.cpp)
target_link_libraries(purchase PRIVATE purchase_contract quadrille::framework)
