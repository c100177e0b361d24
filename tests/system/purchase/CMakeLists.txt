# The short form, and the same steps built against the files that `quadrille expand` writes.
set(short ${PROJECT_SOURCE_DIR}/services/purchase)
set(contract ${PROJECT_SOURCE_DIR}/contracts/purchase/purchase.proto)
set(expanded ${CMAKE_CURRENT_BINARY_DIR}/expanded)
set(pieces order order_events payment payment_events shipping shipping_events)
list(TRANSFORM pieces REPLACE ".+" "${expanded}/purchase/\\0.proto")
set(views ${expanded}/purchase/other_types.proto)
add_custom_command(OUTPUT ${pieces} ${views}
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${expanded}
  COMMAND quadrille expand ${contract} --folder ${expanded}
  DEPENDS ${contract} quadrille
  VERBATIM)
quadrille_messages(split_views PROTOS ${views} IMPORT_DIR ${expanded} DEPS quadrille::api)
quadrille_contract(split_contract PROTOS ${pieces} IMPORT_DIR ${expanded} DEPS split_views)
quadrille_merge_messages(split_contract)
quadrille_program(purchase-split SOURCES ${short}/main.cpp DEPS split_contract quadrille::framework)
# This header lets the short example's steps compile against its expanded contract.
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/split/purchase.steps.hpp CONTENT [[
#pragma once
#include "purchase/order.steps.hpp"
#include "purchase/other_types.pb.h"
#include "purchase/payment.steps.hpp"
#include "purchase/shipping.steps.hpp"
]])
target_include_directories(purchase-split PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/split)

add_dependencies(system_test purchase purchase-split)

add_test(NAME ShortForm.RunsAloneAndAgainstTheLongForm COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/both_forms ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(ShortForm.RunsAloneAndAgainstTheLongForm PROPERTIES LABELS integration TIMEOUT 900
  ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")

add_test(NAME ReadmeSaga.SurvivesAKillAndIsDrawnAndReplayed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/readme_saga ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(ReadmeSaga.SurvivesAKillAndIsDrawnAndReplayed PROPERTIES LABELS readme TIMEOUT 900 COST 100
  ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")

add_test(NAME Dev.RestartsRebuiltAndCrashedParticipants COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/restarts ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(Dev.RestartsRebuiltAndCrashedParticipants PROPERTIES LABELS integration TIMEOUT 900
  ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")

# purchase_variant(NAME DIFF...): builds the example, changed by these diffs, as the program purchase-NAME.
function(purchase_variant name)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/${name})
  set(files purchase.proto steps.hpp main.cpp)
  set(sources ${contract} ${short}/steps.hpp ${short}/main.cpp)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources} ${ARGN})
  file(REMOVE_RECURSE ${folder}/edited)
  file(COPY ${sources} DESTINATION ${folder}/edited)
  execute_process(COMMAND cat ${ARGN} COMMAND ${PROJECT_SOURCE_DIR}/tests/install/docs/apply_diff
    WORKING_DIRECTORY ${folder}/edited COMMAND_ERROR_IS_FATAL ANY)
  foreach(file ${files})
    file(COPY_FILE ${folder}/edited/${file} ${folder}/${file} ONLY_IF_DIFFERENT)
  endforeach()
  set(CMAKE_CURRENT_BINARY_DIR ${folder})  # each variant generates headers of the same names
  quadrille_contract(purchase_${name}_contract PROTOS ${folder}/purchase.proto IMPORT_DIR ${folder})
  add_executable(purchase-${name} ${folder}/main.cpp)
  target_compile_options(purchase-${name} PRIVATE -Wno-deprecated-declarations)  # the steps still read retired events
  target_link_libraries(purchase-${name} PRIVATE purchase_${name}_contract quadrille::framework)
  add_dependencies(system_test purchase-${name})
endfunction()

file(GLOB second CONFIGURE_DEPENDS changes/2*.diff)
file(GLOB third CONFIGURE_DEPENDS changes/3*.diff)
purchase_variant(2 ${second})
purchase_variant(3 ${second} ${third} ${CMAKE_CURRENT_SOURCE_DIR}/changes/forget_upcasters.diff)
purchase_variant(json ${PROJECT_SOURCE_DIR}/tests/system/interop/json_subjects.diff)

add_test(NAME ChangeGuide.EachProcedureKeepsSagasInFlight COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/changes/run ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(ChangeGuide.EachProcedureKeepsSagasInFlight PROPERTIES LABELS integration TIMEOUT 900 PROCESSORS 2 COST 170
  ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")
