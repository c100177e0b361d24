quadrille_contract(bookkeeper_contract PROTOS bookkeeper.proto DEPS shop_contracts)
quadrille_program(bookkeeper SOURCES main.cpp DEPS bookkeeper_contract quadrille::framework)
