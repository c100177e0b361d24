quadrille_program(vendor-shop SOURCES main.cpp DEPS vendors_contract quadrille::framework quadrille::provider)
target_include_directories(vendor-shop PRIVATE ${PROJECT_SOURCE_DIR}/tests)
