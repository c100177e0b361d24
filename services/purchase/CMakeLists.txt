set(contracts ${PROJECT_SOURCE_DIR}/contracts/purchase)
quadrille_contract(purchase_contract IMPORT_DIR ${contracts} PROTOS ${contracts}/purchase.proto)
add_executable(purchase main.cpp)
target_link_libraries(purchase PRIVATE purchase_contract quadrille::framework)
