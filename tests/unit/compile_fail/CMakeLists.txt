# What must not compile, with the words by which an author sees why. Each is compiled alone, syntax only.
separate_arguments(flags UNIX_COMMAND "${project_flags}")
function(must_not_compile name words)
  add_library(compile_fail_${name} OBJECT EXCLUDE_FROM_ALL ${name}.cpp)
  target_include_directories(compile_fail_${name} PRIVATE ${PROJECT_SOURCE_DIR}/framework/compat/shop)
  target_link_libraries(compile_fail_${name} PRIVATE quadrille::api purchase_contract shop_contracts)
  set(includes $<TARGET_PROPERTY:compile_fail_${name},INCLUDE_DIRECTORIES>)
  add_test(NAME CompileFail.${name}
           COMMAND ${CMAKE_CXX_COMPILER} ${flags} -fsyntax-only "$<$<BOOL:${includes}>:-I$<JOIN:${includes},;-I>>" ${CMAKE_CURRENT_SOURCE_DIR}/${name}.cpp
           COMMAND_EXPAND_LISTS)
  set_tests_properties(CompileFail.${name} PROPERTIES PASS_REGULAR_EXPRESSION "${words}" LABELS unit)
endfunction()

must_not_compile(missing_step "abstract type.*Incomplete|void_")
must_not_compile(undeclared_event "no member named .*mutable_voided")
must_not_compile(missing_apply "the state needs `void apply.const Event&.` for every event its participant records")
must_not_compile(short_steps "declare its kind in purchase.proto:[1-9].*does not emit that event.*only the events that this participant emits.*step Ship is declared in purchase.proto:[1-9]")
must_not_compile(publish "no member named .*publish")

# Each public header compiles alone, with nothing but what services may see.
foreach(header edge error from history orchestrator participant quadrille rerun result routes run step testing)
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/alone_${header}.cpp CONTENT "#include \"quadrille/${header}.hpp\"\n")
  list(APPEND alone ${CMAKE_CURRENT_BINARY_DIR}/alone_${header}.cpp)
endforeach()
add_library(public_headers_alone OBJECT ${alone})
target_link_libraries(public_headers_alone PRIVATE quadrille::api)
set_target_properties(public_headers_alone PROPERTIES QUADRILLE_PROFILE plain)  # a precompiled header would hide a missing include
quadrille_warnings(public_headers_alone)
add_dependencies(quick-tests project-headers public_headers_alone)
