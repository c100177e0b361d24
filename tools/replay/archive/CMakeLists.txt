quadrille_library(archive
  SOURCES archive.cpp format.cpp frames.cpp index_runs.cpp scan.cpp writer.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/tools
  DEPS quadrille::casefile quadrille::core quadrille::temporary
  PRIVATE QuadrilleDep::zstd QuadrilleDep::zlib)
