quadrille_library(data SOURCES data_folder.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tools)
target_compile_definitions(quadrille_data PRIVATE QUADRILLE_SOURCE_TREE="${PROJECT_SOURCE_DIR}")
