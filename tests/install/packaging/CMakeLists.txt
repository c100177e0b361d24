quadrille_tests(packaging_tests IN system_test
  SOURCES checks_test.cpp failed_run_test.cpp jobs_test.cpp setup_test.cpp shared_servers_test.cpp tutorial_test.cpp first_use_test.cpp
  DEPS quadrille::embedded quadrille::validators QuadrilleDep::pqxx nlohmann_json::nlohmann_json)
target_compile_definitions(packaging_tests PRIVATE QUADRILLE_VERSION="${PROJECT_VERSION}")

add_test(NAME QuickStart.RunsChangesRepairsAndExtendsTheExample COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/quickstart ${PROJECT_BINARY_DIR})
add_test(NAME DebuggingGuide.FindsPinsAndFixesAPlantedBug COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/quickstart ${PROJECT_BINARY_DIR} guides/debugging.md)
add_test(NAME Guide.card COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/quickstart ${PROJECT_BINARY_DIR} guides/outside-calls.md guides/read-models.md)
set(guides Guide.card)
foreach(guide check-and-graph contracts embedding orchestration steps teams testing timeouts)
  add_test(NAME Guide.${guide} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/quickstart ${PROJECT_BINARY_DIR} guides/${guide}.md)
  list(APPEND guides Guide.${guide})
endforeach()
add_test(NAME NewProject.CompilesOnlyWhatAnEditNeeds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/edit_loop ${PROJECT_BINARY_DIR})
add_test(NAME Hosting.SharedLibraryTakesEveryTypeThroughEachTool COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../hosting/run ${PROJECT_BINARY_DIR})
set_tests_properties(QuickStart.RunsChangesRepairsAndExtendsTheExample DebuggingGuide.FindsPinsAndFixesAPlantedBug ${guides}
  NewProject.CompilesOnlyWhatAnEditNeeds Hosting.SharedLibraryTakesEveryTypeThroughEachTool
  PROPERTIES LABELS integration TIMEOUT 1800 COST 200 PROCESSORS 3
  ENVIRONMENT "${project_toolchain};QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS};QUADRILLE_CLUSTER_TEMPLATE=${PROJECT_BINARY_DIR}/cluster-template")

# The hosting test builds these files as a project of its own. The linters need their compile commands.
set(hosting ${CMAKE_CURRENT_SOURCE_DIR}/../hosting)
quadrille_contract(hosting_contract IMPORT_DIR ${hosting}/contracts ${hosting}/third_party
  PROTOS ${hosting}/contracts/house.proto ${hosting}/third_party/acme/details.proto ${hosting}/third_party/acme/gift.proto)
quadrille_merge_messages(hosting_contract)
add_library(hosting_sources OBJECT ${hosting}/main.cpp ${hosting}/service.cpp)
target_link_libraries(hosting_sources PRIVATE hosting_contract spdlog::spdlog QuadrilleDep::prometheus)
quadrille_warnings(hosting_sources)
