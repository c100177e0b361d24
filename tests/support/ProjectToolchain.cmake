# The compiler and flags for projects that tests build as a user would. They share one precompiled header. It has only
# third-party headers, so it cannot hide a header that is missing from the installation.
set(headers ${CMAKE_CURRENT_BINARY_DIR}/project_headers.hpp)
file(CONFIGURE OUTPUT ${headers} CONTENT [[
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/generated_message_reflection.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/wire_format.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <functional>

#include "@PROJECT_SOURCE_DIR@/tools/setup/cmake/library_instances.hpp"
]])

set(project_flags "${CMAKE_CXX_FLAGS} -std=gnu++23 -O0 -pthread -DGTEST_HAS_PTHREAD=1")
get_target_property(definitions protobuf::libprotobuf INTERFACE_COMPILE_DEFINITIONS)
if("PROTOBUF_USE_DLLS" IN_LIST definitions)
  string(APPEND project_flags " -DPROTOBUF_USE_DLLS")
endif()
if(quadrille_steady_waits)
  string(APPEND project_flags " -D${quadrille_steady_waits}")
endif()
separate_arguments(project_arguments UNIX_COMMAND "${project_flags}")

# quadrille_precompile_as_project(TARGET HEADER [ARGUMENT...]): precompiles a header with the flags of such a project.
function(quadrille_precompile_as_project target header)
  set(precompiled ${header}${CMAKE_PCH_EXTENSION})
  add_custom_command(OUTPUT ${precompiled}
    COMMAND ${CMAKE_CXX_COMPILER} ${project_arguments} ${ARGN} ${CMAKE_CXX_COMPILE_OPTIONS_INSTANTIATE_TEMPLATES_PCH}
            -MD -MF ${header}.d -MT ${precompiled} -x c++-header ${header} -o ${precompiled}
    DEPENDS ${header} DEPFILE ${header}.d VERBATIM COMMAND_EXPAND_LISTS)
  add_custom_target(${target} DEPENDS ${precompiled})
endfunction()
quadrille_precompile_as_project(project-headers ${headers})

# A shell reads these flags.
string(REGEX REPLACE "^.* .*$" "'\\0'" quoted_headers "${headers}")
string(APPEND project_flags " -include ${quoted_headers}")
string(STRIP "${CMAKE_EXE_LINKER_FLAGS} ${quadrille_linker_flag}" project_link_flags)
# g++ can load only one precompiled header. Most guides begin with the same project, so they also share a compiler cache.
set(project_toolchain_file ${CMAKE_CURRENT_BINARY_DIR}/project_toolchain.cmake)
file(CONFIGURE OUTPUT ${project_toolchain_file} @ONLY CONTENT [[
set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
if(EXISTS "@QUADRILLE_CCACHE@")
  set(CMAKE_CXX_COMPILER_LAUNCHER env "CCACHE_DIR=@PROJECT_BINARY_DIR@/project-cache" "CCACHE_BASEDIR=$ENV{HOME}" CCACHE_NOHASHDIR=1
    CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime "@QUADRILLE_CCACHE@")
endif()
]])
# As environment variables of a test.
set(project_toolchain "CMAKE_TOOLCHAIN_FILE=${project_toolchain_file}" "CXX=${CMAKE_CXX_COMPILER}" "CXXFLAGS=${project_flags}" "LDFLAGS=${project_link_flags}")
