add_subdirectory(compose)
add_subdirectory(docs)
add_subdirectory(recipes)
add_subdirectory(walkthrough)
if(NOT QUADRILLE_SANITIZE)  # it builds projects as users do, who have none
  add_subdirectory(packaging)
endif()
