# Builds the long form of the example for the tests. A copy made by `quadrille new project --example --long` gets its
# build files from ../templates instead.
file(GLOB_RECURSE protos CONFIGURE_DEPENDS contracts/*.proto)
quadrille_contract(webshop_contracts PROTOS ${protos} IMPORT_DIR contracts)
quadrille_merge_messages(webshop_contracts)
quadrille_library(webshop
  SOURCES services/order/order_service.cpp services/payment/payment_service.cpp services/shipping/shipping_service.cpp
  INCLUDE ${CMAKE_CURRENT_SOURCE_DIR}/services DEPS quadrille::api webshop_contracts)
add_custom_target(webshop)
foreach(name order payment shipping)
  quadrille_program(webshop-${name} SOURCES services/${name}/main.cpp DEPS quadrille::webshop quadrille::framework)
  add_dependencies(webshop webshop-${name})
endforeach()
