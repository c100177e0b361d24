# What must not compile, with the words by which an author sees why. Each is compiled alone, syntax only.
set(header ${CMAKE_CURRENT_BINARY_DIR}/public_headers.hpp)
file(CONFIGURE OUTPUT ${header} CONTENT [[
#include "quadrille/detail/step_table.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/testing/choreography.hpp"

#include <google/protobuf/generated_message_reflection.h>
]])
quadrille_precompile_as_project(compile-fail-headers ${header} "-I$<JOIN:$<TARGET_PROPERTY:compile_fail_short_steps,INCLUDE_DIRECTORIES>,$<SEMICOLON>-I>")
add_dependencies(compile-fail-headers quadrille_options)
add_dependencies(unit_test compile-fail-headers)
set(flags ${project_arguments} -include ${header})

function(must_not_compile name words)
  add_library(compile_fail_${name} OBJECT EXCLUDE_FROM_ALL ${name}.cpp)
  target_include_directories(compile_fail_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests/support/shop)
  target_link_libraries(compile_fail_${name} PRIVATE quadrille::api purchase_contract shop_contracts)
  set(includes $<TARGET_PROPERTY:compile_fail_${name},INCLUDE_DIRECTORIES>)
  add_test(NAME CompileFail.${name}
           COMMAND ${CMAKE_CXX_COMPILER} ${flags} -fsyntax-only "$<$<BOOL:${includes}>:-I$<JOIN:${includes},;-I>>" ${CMAKE_CURRENT_SOURCE_DIR}/${name}.cpp
           COMMAND_EXPAND_LISTS)
  set_tests_properties(CompileFail.${name} PROPERTIES PASS_REGULAR_EXPRESSION "${words}" LABELS unit)
endfunction()

must_not_compile(undeclared_event "no member named .*mutable_voided")
must_not_compile(missing_apply "the state needs `void apply.const Event&.` for every event its participant records")
must_not_compile(short_steps "Add_kind_RETRIABLE.*does not emit that event.*only the events that this participant emits.*Ship in purchase.proto:[1-9]")
must_not_compile(publish "no member named .*publish")

# compile_with(TEST FILE WORDS FLAGS...): the file gives exactly one error, which has these words, or none without words.
function(compile_with test file words)
  set(includes $<TARGET_PROPERTY:compile_fail_short_steps,INCLUDE_DIRECTORIES>)
  add_test(NAME CompileFail.${test}
           COMMAND ${CMAKE_CXX_COMPILER} ${flags} -fsyntax-only ${ARGN} "-I$<JOIN:${includes},;-I>" ${CMAKE_CURRENT_SOURCE_DIR}/${file}.cpp
           COMMAND_EXPAND_LISTS)
  set_tests_properties(CompileFail.${test} PROPERTIES LABELS unit FAIL_REGULAR_EXPRESSION " error: .* error: ")
  if(words)
    set_tests_properties(CompileFail.${test} PROPERTIES PASS_REGULAR_EXPRESSION "${words}")
  endif()
endfunction()
function(step_mistake name words)
  compile_with(${name} step_mistakes "${words}" -D${name})
endfunction()

set(add_ship "Ship in purchase.proto:[0-9]+: add ShipResult ship.const PaymentCharged&, Step&. override")
foreach(mistake no_step_in_run no_step_in_object no_step_in_runtime no_step_in_test wrong_parameters)
  step_mistake(${mistake} "${add_ship}")
endforeach()
step_mistake(wrong_order Put_the_Step_before_the_State)
step_mistake(code_without_kind Declare_the_kind_of_this_step_in_the_contract)
step_mistake(code_for_the_end Add_kind_RETRIABLE_to_this_step_in_the_contract)
step_mistake(other_code_without_kind "Complete in purchase.proto:[0-9]+: declare its kind")
step_mistake(undone_with_state Take_the_trigger_instead_of_the_undone_event)
step_mistake(call_of_the_base private)
step_mistake(field_without_source "no source has the field cents of PaymentCharged")
step_mistake(no_mistake "")

set(unsound ${PROJECT_SOURCE_DIR}/tests/unit/short/unsound)
file(GLOB designs ${unsound}/*.proto)
quadrille_contract(unsound_contract PROTOS ${designs} IMPORT_DIR ${unsound})
quadrille_merge_messages(unsound_contract)
target_link_libraries(compile_fail_short_steps PRIVATE unsound_contract)
compile_with(unsound_designs unsound_designs "add leaves_open: .*Busy.*refunds.proto:14: .*remove passes_on.*fan out in a step of its own\
.*remove or rename that field of Refunded.*make Refunded the first" -DUNSOUND)
string(REPEAT " error: .*" 6 more_than_one_each)
set_tests_properties(CompileFail.unsound_designs PROPERTIES FAIL_REGULAR_EXPRESSION "${more_than_one_each}")
compile_with(unfilled_data unsound_designs "nothing fills Basket.cents.*rename Buy.amount to cents" -DUNFILLED)

# These concern orchestration and rarer mistakes, and run only with tools/test --all.
foreach(name undeclared_event missing_apply publish unfilled_data
             no_step_in_object no_step_in_runtime no_step_in_test code_for_the_end other_code_without_kind undone_with_state
             call_of_the_base unsound_designs)
  set_tests_properties(CompileFail.${name} PROPERTIES LABELS full)
endforeach()

# Each public header compiles alone, with nothing but what services may see.
foreach(header edge error from history orchestrator participant quadrille rerun result routes run step testing)
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/alone_${header}.cpp CONTENT "#include \"quadrille/${header}.hpp\"\n")
  list(APPEND alone ${CMAKE_CURRENT_BINARY_DIR}/alone_${header}.cpp)
endforeach()
add_library(public_headers_alone OBJECT ${alone})
target_link_libraries(public_headers_alone PRIVATE quadrille::api)
set_target_properties(public_headers_alone PROPERTIES QUADRILLE_PROFILE plain)  # a precompiled header would hide a missing include
quadrille_warnings(public_headers_alone)
add_dependencies(quick-tests unsound_contract project-headers public_headers_alone)
