# How our targets are built: one function a kind of target, settings applied to our targets only.
include_guard(GLOBAL)

include(QuadrilleToolchain)

set(CMAKE_CXX_STANDARD 23)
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

set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_program(QUADRILLE_CCACHE ccache)
if(QUADRILLE_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # With these settings ccache works with precompiled headers, and a miss costs no extra run of the preprocessor.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${QUADRILLE_CCACHE})
endif()
# No object says in which folder it was made: packages come out alike everywhere.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

# Fewer garbage collections in the compiler save about 8 % of the time and use more memory.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=800000>)

add_compile_options(-Wno-cpp)  # Debian 12's libpqxx includes <ciso646>, which has a #warning

add_link_options(LINKER:--as-needed)  # the default of Debian's g++, but not of Clang
include(QuadrilleLinker)
quadrille_use_fast_linker()

set(QUADRILLE_SANITIZE "" CACHE STRING "Sanitizers for everything, as -fsanitize= takes them")
# How many times longer than alone on a machine of ours tests may wait, and take: it only says when to give up.
set(QUADRILLE_SLOWNESS 4)
if(QUADRILLE_SANITIZE)
  set(QUADRILLE_SLOWNESS 8)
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

include(QuadrilleDependencies)
quadrille_find_dependencies(BUILD)
include_directories(SYSTEM ${BOOST_HEADERS})
if(QUADRILLE_JEMALLOC AND TARGET PkgConfig::quadrille_jemalloc)
  # conda-forge's jemalloc replaces free() but not aligned_alloc(), so it crashes on memory that Boost.Asio has allocated.
  pkg_get_variable(folder jemalloc libdir)
  execute_process(COMMAND ${CMAKE_NM} -D --defined-only ${folder}/libjemalloc.so OUTPUT_VARIABLE symbols ERROR_QUIET)
  if(symbols MATCHES " free[\n@]" AND NOT symbols MATCHES " aligned_alloc[\n@]")
    message(WARNING "The jemalloc in ${folder} lacks aligned_alloc, so participants use the C library's allocator.")
    set(QUADRILLE_JEMALLOC OFF)
  endif()
endif()
if(QUADRILLE_JEMALLOC)
  # Only an executable can replace the allocator. Behind a shared library, jemalloc would free what the C library allocated.
  set(quadrille_allocator $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:QuadrilleDep::jemalloc>)
  # The compilers also run faster with it. LD_PRELOAD cannot name a path with a space or a colon.
  if(PROJECT_IS_TOP_LEVEL AND symbols AND NOT CMAKE_CROSSCOMPILING AND NOT folder MATCHES "[ :]")
    set(quadrille_allocator_launcher env LD_PRELOAD=${folder}/libjemalloc.so)
    if(EXISTS /sys/kernel/mm/transparent_hugepage)
      list(APPEND quadrille_allocator_launcher MALLOC_CONF=thp:always)
    endif()
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${quadrille_allocator_launcher})
  endif()
endif()
include(QuadrillePqxx)
include(QuadrillePrecompile)
include(QuadrilleSteadyWaits)
include(QuadrilleUnity)

# The demo and the tests share one build, so a warning from an untested compiler or library must not stop it.
set(tested_toolchain OFF)
if(QUADRILLE_TESTS AND CMAKE_BUILD_TYPE STREQUAL Dev AND Protobuf_VERSION MATCHES "^3\\.21\\."
   AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)\\.")
  set(tested_toolchain ON)
endif()
option(QUADRILLE_WERROR "Treat compiler warnings as errors" ${tested_toolchain})

function(quadrille_warnings target)
  target_compile_options(${target} PRIVATE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
                         $<$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>:-Wno-shadow>  # one file's parameter and another's constant
                         $<$<AND:$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>,$<CXX_COMPILER_ID:GNU>>:-Wno-subobject-linkage>
                         -Wno-missing-field-initializers  # what a designated initializer leaves out has its default
                         $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>  # false reports about moved optionals, at -O2 and under sanitizers
                         $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>  # Clang reports uses inside the libraries' templates
                         $<$<BOOL:${QUADRILLE_WERROR}>:-Werror>)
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
