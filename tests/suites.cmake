# CTest reads this file after weights.cmake. Starting a test program takes longer than most tests that need no server,
# so their programs get one CTest test for each suite.

# add_suites(PROGRAM PROPERTIES...): adds the test PROGRAM/Suite for each suite. A case that weights.cmake names in `full`
# gets a test of its own, so that the quick run can leave it out.
function(add_suites program)
  get_filename_component(name "${program}" NAME)
  execute_process(COMMAND "${program}" --gtest_list_tests OUTPUT_VARIABLE listing RESULT_VARIABLE failure TIMEOUT 60)
  if(failure)
    add_test(${name}_NOT_BUILT "${program}" --gtest_list_tests)
    return()
  endif()
  string(REGEX REPLACE " *#[^\n]*" "" listing "${listing}")  # the values of parameters
  string(REGEX MATCHALL "\n[^ \n]+\\.(\n  [^\n]+)+" suites "${listing}")
  foreach(lines IN LISTS suites)
    string(REGEX MATCHALL "[^ \n]+" cases "${lines}")
    list(POP_FRONT cases suite)
    list(TRANSFORM cases PREPEND ${suite})
    set(full_cases ${cases})
    list(FILTER full_cases INCLUDE REGEX "${full}")
    foreach(case IN LISTS full_cases)
      add_test(${name}/${case} "${program}" --gtest_filter=${case})
      set_tests_properties(${name}/${case} PROPERTIES ${ARGN} LABELS full)
    endforeach()
    if(NOT cases STREQUAL "${full_cases}")
      list(JOIN full_cases ":" left_out)
      string(REGEX REPLACE "\\.$" "" test ${name}/${suite})
      add_test(${test} "${program}" --gtest_filter=${suite}*-${left_out})
      set_tests_properties(${test} PROPERTIES ${ARGN})
      shuffle(${test})
    endif()
  endforeach()
endfunction()
