quadrille_program(bench-checker
  SOURCES checker_bench.cpp view_bench.cpp
  DEPS quadrille::checker quadrille::embedded quadrille::estate nlohmann_json::nlohmann_json protobuf::libprotoc CLI11::CLI11)
target_include_directories(bench-checker PRIVATE ${PROJECT_SOURCE_DIR}/tools)
find_path(protobuf_headers google/protobuf/descriptor.proto)
target_compile_definitions(bench-checker PRIVATE QUADRILLE_CONTRACTS="${QUADRILLE_CONTRACTS_DIR}"
  QUADRILLE_PROTOBUF_HEADERS="${protobuf_headers}")
add_dependencies(bench-checker quadrille)
quadrille_program(bench-tracker
  SOURCES tracker_bench.cpp
  DEPS quadrille::deploy quadrille::shop_load quadrille::saga quadrille::jetstream nlohmann_json::nlohmann_json QuadrilleDep::pqxx CLI11::CLI11)
add_dependencies(bench-tracker quadrille quadrille-tracker shop-order shop-payment shop-inventory shop-shipping)

# The data path.
add_subdirectory(contracts)
quadrille_program(bench-participant SOURCES path/participant_main.cpp DEPS quadrille::framework bench_contracts)
quadrille_program(bench-path
  SOURCES path/main.cpp path/saga_load.cpp path/soak.cpp path/stand.cpp path/watch.cpp
  DEPS quadrille::dev quadrille::runtime quadrille::jetstream bench_contracts QuadrilleDep::pqxx QuadrilleDep::nats ${quadrille_allocator})
target_include_directories(bench-participant PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_include_directories(bench-path PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/tools)
add_dependencies(bench-path bench-participant)

quadrille_program(bench-year SOURCES year_bench.cpp DEPS quadrille::shop_load QuadrilleDep::pqxx)
add_dependencies(bench-year quadrille shop-order shop-payment shop-inventory shop-shipping)

quadrille_program(bench-distance SOURCES card/distance.cpp DEPS Threads::Threads)

quadrille_contract(growth_contract IMPORT_DIR ${CMAKE_CURRENT_SOURCE_DIR}/growth PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/growth/growth.proto)
quadrille_program(bench-growth SOURCES growth/main.cpp DEPS growth_contract quadrille::framework)
quadrille_program(bench-library SOURCES growth/library.cpp DEPS growth_contract quadrille::framework quadrille::testing QuadrilleDep::pqxx)

add_custom_target(benchmarks)
add_dependencies(benchmarks bench-checker bench-distance bench-growth bench-library bench-path bench-tracker bench-year)

if(PROJECT_IS_TOP_LEVEL)  # a parent project has no purchase_contract
  quadrille_program(bench-purchase SOURCES purchase/main.cpp DEPS purchase_contract quadrille::framework)
  target_include_directories(bench-purchase PRIVATE ${PROJECT_SOURCE_DIR}/services/purchase)
  add_dependencies(benchmarks bench-purchase)
endif()
