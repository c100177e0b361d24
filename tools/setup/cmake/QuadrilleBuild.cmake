# How our targets are built: one function a kind of target, settings applied to our targets only.
include_guard(GLOBAL)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# Dev: optimised enough to run sagas by the hundred, cheap enough to compile, asserts on.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CXX_FLAGS_DEV)  # project() has put an empty one into the cache
  set(CMAKE_CXX_FLAGS_DEV "-O1 -g1" CACHE STRING "Flags of the Dev build type" FORCE)
endif()
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Dev CACHE STRING "" FORCE)
endif()

# With -DCMAKE_UNITY_BUILD=ON, as tools/test has it, the files of a target are compiled as one: less than half the time for a
# whole build, more for a changed file. Two files of one target may not give the same name to two things then.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
if(NOT PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)  # applies to this folder only
endif()

find_program(QUADRILLE_CCACHE ccache)
if(QUADRILLE_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # CCACHE_NOHASHDIR lets build/demo and build/dev share objects.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} ${QUADRILLE_CCACHE})
endif()
# No object says in which folder it was made: packages come out alike everywhere, and another clone or worktree finds in
# ccache what this one has compiled.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

# Fewer garbage collections in the compiler save about 8 % of the time and use more memory.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=800000>)

foreach(linker mold lld)
  find_program(QUADRILLE_LINKER_${linker} NAMES ${linker} ld.${linker})
  if(QUADRILLE_LINKER_${linker})
    add_link_options(-fuse-ld=${linker})
    break()
  endif()
endforeach()

set(QUADRILLE_SANITIZE "" CACHE STRING "Sanitizers for everything, as -fsanitize= takes them")
# How many times longer than alone on a machine of ours tests may wait, and take: it only says when to give up.
set(QUADRILLE_SLOWNESS 2)
if(QUADRILLE_SANITIZE)
  set(QUADRILLE_SLOWNESS 4)
  # Undefined behaviour would only be said, and the program go on.
  add_compile_options(-fsanitize=${QUADRILLE_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${QUADRILLE_SANITIZE})
  # Where it is defined, protobuf's maps have members that those of the installed library have not.
  add_compile_options(-U__SANITIZE_THREAD__)
endif()

# What participants allocate with: it takes a third of their processor time away. Sanitizers bring their own.
option(QUADRILLE_JEMALLOC "Link participants with jemalloc" ON)
if(QUADRILLE_SANITIZE)
  set(QUADRILLE_JEMALLOC OFF)
endif()

find_package(Threads REQUIRED)
find_package(Protobuf REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
pkg_check_modules(pqxx REQUIRED IMPORTED_TARGET libpqxx)
pkg_check_modules(pq REQUIRED IMPORTED_TARGET libpq)
pkg_check_modules(nats REQUIRED IMPORTED_TARGET libnats)
pkg_check_modules(uuid REQUIRED IMPORTED_TARGET uuid)
pkg_check_modules(httplib REQUIRED IMPORTED_TARGET cpp-httplib)
find_path(BOOST_HEADERS boost/beast/http.hpp REQUIRED)  # the libraries of Boost behind them are not needed
pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET prometheus-cpp-core)
if(QUADRILLE_JEMALLOC)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  set(quadrille_allocator PkgConfig::jemalloc)
endif()
if(QUADRILLE_TOOLS)
  pkg_check_modules(yaml_cpp REQUIRED IMPORTED_TARGET yaml-cpp)
  pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
  pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib)
endif()

function(quadrille_warnings target)
  target_compile_options(${target} PRIVATE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
                         $<$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>:-Wno-shadow>  # one file's parameter and another's constant
                         $<$<AND:$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>,$<CXX_COMPILER_ID:GNU>>:-Wno-subobject-linkage>
                         -Wno-missing-field-initializers  # what a designated initializer leaves out has its default
                         $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>  # g++ 12 sees ghosts in moved optionals at -O2 and under sanitizers
                         $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>             # g++ 12 again, for "literal" + string (GCC bug 105329)
                         # Warnings from another compiler or from a parent project's flags do not stop the build.
                         $<$<AND:$<CXX_COMPILER_ID:GNU>,$<BOOL:${PROJECT_IS_TOP_LEVEL}>>:-Werror>)
endfunction()

# quadrille_library(NAME SOURCES ... DEPS ... PRIVATE ... [INCLUDE dir]): static library quadrille_NAME, alias
# quadrille::NAME. DEPS are what its headers need, PRIVATE what only its sources need; its own headers are below INCLUDE,
# by default framework/.
function(quadrille_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "INCLUDE" "SOURCES;DEPS;PRIVATE")
  if(NOT arg_INCLUDE)
    set(arg_INCLUDE ${PROJECT_SOURCE_DIR}/framework)
  endif()
  add_library(quadrille_${name} STATIC ${arg_SOURCES})
  add_library(quadrille::${name} ALIAS quadrille_${name})
  set_target_properties(quadrille_${name} PROPERTIES EXPORT_NAME ${name})
  target_include_directories(quadrille_${name} PUBLIC $<BUILD_INTERFACE:${arg_INCLUDE}>)
  target_link_libraries(quadrille_${name} PUBLIC ${arg_DEPS} PRIVATE ${arg_PRIVATE})
  quadrille_warnings(quadrille_${name})
endfunction()

# quadrille_program(NAME SOURCES ... DEPS ...)
function(quadrille_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;DEPS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPS})
  quadrille_warnings(${name})
endfunction()

# quadrille_test(NAME SOURCES ... DEPS ... [LABELS ...] [TIMEOUT seconds]): a GoogleTest program, one CTest case each.
function(quadrille_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "SOURCES;DEPS;LABELS")
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 60)
  endif()
  math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * ${QUADRILLE_SLOWNESS}")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPS} quadrille::places GTest::gmock GTest::gtest_main)
  if(QUADRILLE_SANITIZE)
    target_compile_definitions(${name} PRIVATE QUADRILLE_SANITIZED)
  endif()
  quadrille_warnings(${name})
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "${arg_LABELS}"
    ENVIRONMENT "QUADRILLE_SLOWNESS=${QUADRILLE_SLOWNESS}"  # a list would be torn apart on its way
    ENVIRONMENT_MODIFICATION "QUADRILLE_CLUSTER_TEMPLATE=set:${PROJECT_BINARY_DIR}/cluster-template")
endfunction()
