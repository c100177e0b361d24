# The programs that finish the sagas of earlier formats. The newest is a project of its own, which its test builds against
# an installation.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/released)

# released_program(FORMAT NAME LIBRARY...)
function(released_program format name)
  set(contracts ${CMAKE_CURRENT_SOURCE_DIR}/../released/${format}/program/contracts)
  file(GLOB_RECURSE protos CONFIGURE_DEPENDS ${contracts}/*.proto)
  list(FILTER protos EXCLUDE REGEX "/acquirer.proto$")  # an external participant
  quadrille_contract(released_${name}_contract PROTOS ${protos} IMPORT_DIR ${contracts})
  quadrille_merge_messages(released_${name}_contract)
  add_executable(${name} ../released/${format}/program/main.cpp)
  target_link_libraries(${name} PRIVATE released_${name}_contract quadrille::framework ${ARGN})
  add_dependencies(system_test ${name})
endfunction()

released_program(2 catering QuadrilleDep::pqxx)
released_program(3 rental)
released_program(4 ferry)
released_program(5 florist quadrille::provider)
released_program(6 theatre quadrille::orchestrator quadrille::provider)
released_program(7 laundry quadrille::provider)
released_program(8 printshop quadrille::provider QuadrilleDep::prometheus spdlog::spdlog)

# The catering program is the participant that it is called as.
file(MAKE_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
foreach(name planner pantry cashier)
  file(CREATE_LINK catering ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} SYMBOLIC)
endforeach()
