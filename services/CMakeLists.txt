set(QUADRILLE_PROFILE unoptimised)
if(PROJECT_IS_TOP_LEVEL AND QUADRILLE_TOOLS)  # a parent project may be a copy of the example, with the same target names
  add_subdirectory(purchase EXCLUDE_FROM_ALL)
  add_subdirectory(card EXCLUDE_FROM_ALL)
  quadrille_local_providers(card/local_providers)
  add_subdirectory(patterns EXCLUDE_FROM_ALL)
endif()
