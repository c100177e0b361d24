add_subdirectory(recovery)

# What a service links: run() joins the ports with their adapters.
quadrille_library(framework
  SOURCES compose.cpp run.cpp runtime.cpp several.cpp supervisor.cpp
  INCLUDE ${PROJECT_SOURCE_DIR}/framework/include
  DEPS quadrille::api
  PRIVATE quadrille::orchestrator quadrille::runtime quadrille::rerun quadrille::postgres quadrille::jetstream
          quadrille::recovery nlohmann_json::nlohmann_json ${quadrille_allocator})
# A program that uses Runtime alone does not get the allocator settings of run().
set_source_files_properties(run.cpp several.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
