quadrille_library(data SOURCES data_folder.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tools)
target_compile_definitions(quadrille_data PRIVATE QUADRILLE_SOURCE_TREE="${PROJECT_SOURCE_DIR}")

# quadrille_embed(OUTPUT HEADER FUNCTION FILE...): writes a source file in which FUNCTION, declared in HEADER, returns the files.
function(quadrille_embed output header function)
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/embed.cmake)
  add_custom_command(OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${output} -DHEADER=${header} -DFUNCTION=${function} "-DSOURCES=${ARGN}" -P ${script}
    DEPENDS ${ARGN} ${script}
    VERBATIM)
  # Without a target of its own, Ninja would run the command only after all libraries that the file's library links.
  cmake_path(GET output STEM name)
  add_custom_target(quadrille_embed_${name} DEPENDS ${output})
endfunction()
