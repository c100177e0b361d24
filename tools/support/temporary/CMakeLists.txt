quadrille_library(temporary SOURCES output_file.cpp temporary_path.cpp INCLUDE ${PROJECT_SOURCE_DIR}/tools DEPS Threads::Threads)
