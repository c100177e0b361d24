quadrille_library(terminal SOURCES progress.cpp table.cpp watch.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tools DEPS quadrille::core)
