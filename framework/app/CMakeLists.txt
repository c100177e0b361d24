add_subdirectory(recovery)

# What a service links: run() joins the ports with their adapters.
quadrille_library(framework
  SOURCES compose.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/framework/include
  DEPS quadrille::api
  PRIVATE quadrille::orchestrator quadrille::runtime quadrille::rerun quadrille::postgres quadrille::jetstream
          quadrille::recovery ${quadrille_allocator})
