# Erases a person's values in one database. `quadrille erase` and `quadrille recover` share it.
quadrille_library(erasure
  SOURCES decisions.cpp ownership.cpp personal_values.cpp reference.cpp row_erasure.cpp stored_rows.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::recovery)
