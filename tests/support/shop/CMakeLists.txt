# quadrille_service(NAME SOURCES ...): a participant's program, and the library of its steps that tests link.
function(quadrille_service name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES")
  quadrille_library(shop_${name} SOURCES ${arg_SOURCES} INCLUDE ${CMAKE_CURRENT_SOURCE_DIR} DEPS quadrille::api shop_contracts)
  # Variables for `quadrille debug --gdb`.
  set_target_properties(quadrille_shop_${name} PROPERTIES QUADRILLE_PROFILE plain)
  target_compile_options(quadrille_shop_${name} PRIVATE "$<$<CONFIG:Dev>:-O0;-g2;$<$<CXX_COMPILER_ID:Clang>:-fstandalone-debug>>")
  quadrille_program(shop-${name} SOURCES ${name}/main.cpp DEPS quadrille::shop_${name} quadrille::framework)
endfunction()

quadrille_service(order SOURCES order/order_service.cpp)
quadrille_service(payment SOURCES payment/payment_service.cpp)
quadrille_service(inventory SOURCES inventory/inventory_service.cpp)
quadrille_service(shipping SOURCES shipping/shipping_service.cpp)

# The same flow, conducted: tests/support/shop/orchestrated.
quadrille_library(orchestrated_shop
  SOURCES orchestrated/checkout.cpp orchestrated/till.cpp orchestrated/shelf.cpp orchestrated/parcels.cpp
  INCLUDE ${CMAKE_CURRENT_SOURCE_DIR} DEPS quadrille::api quadrille::orchestrator orchestrated_contracts)
set_target_properties(quadrille_orchestrated_shop PROPERTIES UNITY_BUILD OFF)  # tests put another checkout in the place of this one
foreach(name checkout till shelf parcels)
  quadrille_program(orchestrated-${name} SOURCES orchestrated/${name}_main.cpp DEPS quadrille::orchestrated_shop quadrille::framework)
endforeach()

add_subdirectory(load)
