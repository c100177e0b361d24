# Begins projects and adds to them: text into files that a person goes on with.
quadrille_library(scaffold
  SOURCES edits.cpp event.cpp examples.cpp project.cpp short_contract.cpp short_project.cpp source_text.cpp step.cpp words.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::contract
  PRIVATE quadrille::data)
