# What `cmake --install` puts where: the libraries that a participant links, by find_package(quadrille) or pkg-config, in
# component dev; the programs and the files that travel with them in component tools.
include_guard(GLOBAL)
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

set(quadrille_share ${CMAKE_INSTALL_DATADIR}/quadrille)
set(quadrille_cmake ${CMAKE_INSTALL_LIBDIR}/cmake/quadrille)

# Static libraries: a participant is one program, and the direction of dependencies is that of the source tree.
set(quadrille_linked
  quadrille_api quadrille_options quadrille_core quadrille_version quadrille_manual quadrille_contract quadrille_history quadrille_jetstream quadrille_postgres quadrille_telemetry
  quadrille_http quadrille_orchestrator quadrille_memory quadrille_casefile quadrille_casefile_messages quadrille_runtime quadrille_testing quadrille_rerun
  quadrille_url quadrille_recovery quadrille_framework quadrille_provider)
list(APPEND quadrille_linked quadrille_testing_postgres quadrille_embedded quadrille_migrate quadrille_temporary quadrille_data)
target_compile_definitions(quadrille_testing_postgres INTERFACE
  $<INSTALL_INTERFACE:QUADRILLE_FRAMEWORK_MIGRATIONS="$<INSTALL_PREFIX>/${quadrille_share}/migrations/framework">)
foreach(target ${quadrille_linked})
  string(REGEX REPLACE "^quadrille_" "" name ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  target_include_directories(${target} INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
endforeach()
install(TARGETS ${quadrille_linked} EXPORT quadrille ARCHIVE COMPONENT dev)
install(TARGETS protoc-gen-quadrille EXPORT quadrille RUNTIME COMPONENT dev)
install(EXPORT quadrille NAMESPACE quadrille:: DESTINATION ${quadrille_cmake} FILE quadrille-targets.cmake COMPONENT dev)

add_dependencies(installable ${quadrille_linked} protoc-gen-quadrille)

install(DIRECTORY ${PROJECT_SOURCE_DIR}/framework/include/quadrille TYPE INCLUDE COMPONENT dev)
# Generated code includes that of the vocabulary.
get_target_property(quadrille_options_folder quadrille_options BINARY_DIR)
install(DIRECTORY ${quadrille_options_folder}/generated/quadrille TYPE INCLUDE COMPONENT dev FILES_MATCHING PATTERN "*.h")

configure_package_config_file(${PROJECT_SOURCE_DIR}/tools/setup/cmake/quadrille-config.cmake.in ${PROJECT_BINARY_DIR}/quadrille-config.cmake
  INSTALL_DESTINATION ${quadrille_cmake} PATH_VARS quadrille_share)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/quadrille-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/quadrille-config.cmake ${PROJECT_BINARY_DIR}/quadrille-config-version.cmake
              ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrilleContract.cmake ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrilleDependencies.cmake
              ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrilleLinker.cmake ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrilleSteps.cmake
              ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrillePqxx.cmake ${PROJECT_SOURCE_DIR}/tools/setup/cmake/QuadrilleToolchain.cmake
              ${PROJECT_SOURCE_DIR}/tools/setup/cmake/escape-depfile.cmake
  DESTINATION ${quadrille_cmake} COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/tools/setup/cmake/libpqxx-cxx17 DESTINATION ${quadrille_cmake} COMPONENT dev)

# For those who build without CMake: every archive, in the order of who needs whom.
set(quadrille_archives
  framework recovery rerun testing orchestrator runtime manual memory postgres jetstream http telemetry history contract casefile casefile_messages version url core options)
list(TRANSFORM quadrille_archives PREPEND "-lquadrille_")
list(JOIN quadrille_archives " " quadrille_archives)
list(TRANSFORM quadrille_steady_waits PREPEND -D OUTPUT_VARIABLE quadrille_pc_definitions)
if(QUADRILLE_PQXX_IS_CXX17)
  set(quadrille_pc_pqxx_flags "-iquote\${libdir}/cmake/quadrille/libpqxx-cxx17")
endif()
if(QUADRILLE_JEMALLOC)
  set(quadrille_pc_allocator jemalloc)
endif()
if(QUADRILLE_NATS_LIBRARY)  # the host's nats.c, which the pkg-config of a separate toolchain does not find
  set(quadrille_pc_nats_flags "${QUADRILLE_NATS_LIBRARY} -Wl,--allow-shlib-undefined")
else()
  set(quadrille_pc_nats_module libnats)
endif()
# Paths from where the file is: it may be installed anywhere.
file(RELATIVE_PATH quadrille_up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(${PROJECT_SOURCE_DIR}/tools/setup/cmake/quadrille.pc.in ${PROJECT_BINARY_DIR}/quadrille.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/quadrille.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
configure_file(${PROJECT_SOURCE_DIR}/tools/setup/cmake/quadrille-provider.pc.in ${PROJECT_BINARY_DIR}/quadrille-provider.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/quadrille-provider.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)

install(DIRECTORY ${PROJECT_SOURCE_DIR}/contracts/quadrille DESTINATION ${quadrille_share}/contracts COMPONENT tools)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/migrations/framework DESTINATION ${quadrille_share}/migrations COMPONENT tools)
if(NOT QUADRILLE_TOOLS)
  return()
endif()

add_dependencies(installable quadrille quadrille-tracker quadrille-completion quadrille-manual)
install(TARGETS quadrille quadrille-tracker RUNTIME COMPONENT tools)
install(FILES ${PROJECT_BINARY_DIR}/tools/cli/quadrille.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
  RENAME quadrille COMPONENT tools)
install(DIRECTORY ${PROJECT_BINARY_DIR}/tools/cli/man1 DESTINATION ${CMAKE_INSTALL_MANDIR} COMPONENT tools)
install(FILES ${PROJECT_BINARY_DIR}/tools/cli/protoc-gen-quadrille.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/tools/scaffold/example DESTINATION ${quadrille_share} COMPONENT tools PATTERN CMakeLists.txt EXCLUDE)
foreach(folder contracts/card contracts/purchase migrations/card services/card services/purchase)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/${folder}/ DESTINATION ${quadrille_share}/examples/${folder} COMPONENT tools
    PATTERN CMakeLists.txt EXCLUDE)
endforeach()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/tools/scaffold/templates DESTINATION ${quadrille_share} COMPONENT tools)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/tools/checker/examples/ DESTINATION ${quadrille_share}/rules COMPONENT tools
  FILES_MATCHING PATTERN repair.diff PATTERN change.diff PATTERN bases EXCLUDE PATTERN faulty EXCLUDE)
if(TARGET rule-examples)
  add_dependencies(installable rule-examples)
  install(DIRECTORY ${PROJECT_BINARY_DIR}/rule-examples/ DESTINATION ${quadrille_share}/rules COMPONENT tools)
endif()

install(FILES "${PROJECT_SOURCE_DIR}/compose/systemd/quadrille@.service" DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT tools)
find_program(QUADRILLE_DPKG_QUERY dpkg-query)
if(QUADRILLE_DPKG_QUERY)
  install(CODE "execute_process(COMMAND
    \"${PROJECT_SOURCE_DIR}/tools/sbom\" ${PROJECT_VERSION} \"$<TARGET_FILE:quadrille>\" \"$<TARGET_FILE:quadrille-tracker>\"
    OUTPUT_FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DOCDIR}/sbom.cdx.json\" COMMAND_ERROR_IS_FATAL ANY)" COMPONENT tools)
endif()

if(NOT QUADRILLE_OPTIMISE)
  install(CODE [[message(STATUS "This installation is not optimised. For production, build the packages with: tools/package")]] COMPONENT tools)
endif()

# Debian packages by `cpack --config BUILD/CPackConfig.cmake`: the tools, and what a participant is built with.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_CONTACT "The Quadrille authors <quadrille@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "${PROJECT_DESCRIPTION}")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL dev tools)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_TOOLS_PACKAGE_NAME quadrille)
set(CPACK_DEBIAN_TOOLS_PACKAGE_SECTION database)
set(CPACK_DEBIAN_TOOLS_PACKAGE_RECOMMENDS "nats-server, postgresql, gdb, librsvg2-bin")
set(CPACK_DEBIAN_TOOLS_PACKAGE_DEPENDS graphviz)
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libquadrille-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
  "quadrille (= ${PROJECT_VERSION}), protobuf-compiler, libprotobuf-dev, libnats-dev, libpq-dev, libpqxx-dev, libcpp-httplib-dev, libcurl4-openssl-dev | libcurl-dev, zlib1g-dev, libbrotli-dev, libspdlog-dev, prometheus-cpp-dev, libcli11-dev, nlohmann-json3-dev, libssl-dev, uuid-dev, libjemalloc-dev, pkg-config")
# The build files and the tests of `quadrille new project` need these. GCC and CMake may come from outside of Debian.
string(APPEND CPACK_DEBIAN_DEV_PACKAGE_DEPENDS ", ninja-build, libgtest-dev, libgmock-dev")
set(CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS "mold | lld, curl")
include(CPack)
