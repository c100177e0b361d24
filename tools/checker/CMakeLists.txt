# The part that the generator needs too.
quadrille_library(saga_flow
  SOURCES alternatives.cpp forward.cpp graph.cpp saga_flow.cpp rules/enforcement.cpp rules/waiting_pivots.cpp rules/polls.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract quadrille::history)
if(NOT QUADRILLE_TOOLS)
  return()
endif()

add_subdirectory(proto)

quadrille_library(checker
  SOURCES baseline.cpp buf_workspace.cpp check.cpp components.cpp finding.cpp import_roots.cpp json.cpp junit.cpp load.cpp metrics.cpp own_part.cpp policy.cpp proto_files.cpp proto_source.cpp report.cpp rule_book.cpp sarif.cpp source_importer.cpp subject_pattern.cpp well_known_files.cpp
          rules/care.cpp rules/compensation.cpp rules/configuration.cpp rules/cycles.cpp rules/data.cpp rules/flow.cpp rules/four_rules.cpp rules/holds.cpp
          rules/joins.cpp rules/keys.cpp rules/orchestration.cpp rules/pivot.cpp rules/races.cpp rules/size.cpp rules/step_kinds.cpp rules/subjects.cpp rules/timing.cpp
          rules/undo_design.cpp rules/wiring.cpp rules/gathers.cpp rules/waits.cpp rules/late_steps.cpp rules/references.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::saga_flow protobuf::libprotoc
  PRIVATE quadrille::data quadrille::temporary quadrille::terminal nlohmann_json::nlohmann_json QuadrilleDep::yaml_cpp quadrille_checker_messages)
target_compile_definitions(quadrille_checker PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}")

# quadrille_expand_examples(TARGET FOLDER): writes the whole contracts of the examples in FOLDER to BUILD/TARGET.
function(quadrille_expand_examples target folder)
  set(examples ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/examples)
  set(output ${PROJECT_BINARY_DIR}/${target})
  file(GLOB_RECURSE inputs CONFIGURE_DEPENDS ${folder}/* ${examples}/bases/*)
  string(MD5 names "${inputs}")  # as part of the command, it makes a removed file count as a change
  add_custom_command(OUTPUT ${output}.stamp
    COMMAND ${CMAKE_COMMAND} -DPATCH=${QUADRILLE_PATCH} -DEXAMPLES=${folder} -DOUTPUT=${output} -DNAMES=${names} -P ${examples}/expand.cmake
    DEPENDS ${inputs} ${examples}/expand.cmake
    VERBATIM)
  add_custom_target(${target} ALL DEPENDS ${output}.stamp)
endfunction()

find_program(QUADRILLE_PATCH patch)
if(QUADRILLE_PATCH)
  quadrille_expand_examples(rule-examples ${CMAKE_CURRENT_SOURCE_DIR}/examples)
elseif(PROJECT_IS_TOP_LEVEL)
  message(WARNING "Install the program patch. Without it, the examples of the checker's rules lack their whole contracts, and their tests fail.")
endif()
