cmake_minimum_required(VERSION 4.4)
project(@project@ LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

find_package(quadrille @version@ REQUIRED)
option(BUILD_TESTING "Build the tests" ON)
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  enable_testing()
  include(GoogleTest)
  set(CMAKE_GTEST_DISCOVER_TESTS_DISCOVERY_MODE PRE_TEST)  # instead of after each link
endif()

add_subdirectory(contracts)
add_subdirectory(services)
quadrille_local_providers(local_providers)

# `cmake --install` deploys to this machine, or to the folder in DESTDIR. `quadrille export --format settings` writes production/.
install(DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} DESTINATION /opt/@project@ REGEX "(_test|-tests|/local-[^/]*)$" EXCLUDE
  PATTERN "*" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY systemd/ DESTINATION /etc/systemd/system)
install(DIRECTORY production/ DESTINATION /etc/@project@ OPTIONAL
  DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE FILE_PERMISSIONS OWNER_READ OWNER_WRITE
  REGEX "/(deployer|operator|nats-accounts)[.]conf$" EXCLUDE PATTERN administrator.env EXCLUDE)
