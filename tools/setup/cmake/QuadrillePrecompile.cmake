# How the Dev build type keeps compile times short: an optimisation level per target, and precompiled library headers.
# Other build types compile every target with their own flags and without these headers, so they reveal missing includes.
include_guard(GLOBAL)

# CMake also passes the header's source with -include. Newer ccache makes that path relative, and Clang then reads it again.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# g++ instantiates in every unit what the inline functions of a precompiled header use, so this list has only cheap headers.
set(quadrille_library_headers
  algorithm array atomic charconv chrono condition_variable deque filesystem fstream functional iomanip iostream list map
  memory mutex optional random regex set span sstream string thread unordered_map unordered_set variant vector
  google/protobuf/descriptor.pb.h google/protobuf/duration.pb.h google/protobuf/dynamic_message.h
  google/protobuf/generated_message_reflection.h google/protobuf/reflection_ops.h google/protobuf/text_format.h
  google/protobuf/timestamp.pb.h google/protobuf/util/json_util.h google/protobuf/wire_format.h)
# Our own headers that most units include. An edit of one rebuilds everything.
set(quadrille_common_headers
  contract/model.hpp history/graph.hpp ports/store.hpp quadrille/participant.hpp
  quadrille/control/v1/control.pb.h
  quadrille/v1/orchestration.pb.h quadrille/v1/registration.pb.h quadrille/v1/supervision_events.pb.h)

# quadrille_profile(NAME FLAGS ... [HEADERS ...] [INSTANCES ...] [DEPS ...]): compiler flags and a header precompiled with them.
# INSTANCES are files like common_instances.hpp, which only Clang gets.
function(quadrille_profile name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "FLAGS;HEADERS;INSTANCES;DEPS")
  set(target quadrille_${name}_headers)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${target}.cpp)
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir)
  file(MAKE_DIRECTORY ${folder})
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${source})
  # A precompiled header records the paths of its build folder, so ccache must not hand it to another one.
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF CXX_COMPILER_LAUNCHER "${quadrille_allocator_launcher}"
    QUADRILLE_FLAGS "${arg_FLAGS}" QUADRILLE_DEPS "${arg_DEPS}")
  target_compile_options(${target} PRIVATE ${arg_FLAGS} "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  target_link_libraries(${target} PRIVATE protobuf::libprotobuf nlohmann_json::nlohmann_json ${arg_DEPS})
  set(headers ${quadrille_library_headers} ${arg_HEADERS})
  list(TRANSFORM headers REPLACE ".+" "<\\0>")
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(instances ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/common_instances.hpp ${arg_INSTANCES})
  else()
    set(instances ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/library_instances.hpp)
  endif()
  foreach(file ${instances})
    # Including a copy by its name keeps the path of the checkout out of ccache's hash.
    configure_file(${file} ${folder}/ COPYONLY)
    cmake_path(GET file FILENAME copy)
    list(APPEND headers "\"${copy}\"")
  endforeach()
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_UNITY_BUILD)
    list(TRANSFORM quadrille_common_headers REPLACE ".+" "<\\0>")
    list(APPEND headers ${quadrille_common_headers})
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/framework)
    target_link_libraries(${target} PRIVATE quadrille::api quadrille_casefile_messages)
    set_target_properties(quadrille_options quadrille_casefile_messages PROPERTIES QUADRILLE_PROFILE plain)
  endif()
  target_precompile_headers(${target} PRIVATE ${headers})
  # ccache hashes this file in place of the precompiled header. It hashes the included headers by itself.
  file(CONFIGURE OUTPUT ${folder}/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum CONTENT "${headers}")
endfunction()

# Gives each target in FOLDER and below the profile in its QUADRILLE_PROFILE property, or else that of its folder.
# The profile `plain` leaves a target as it is.
function(quadrille_apply_profiles folder)
  get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  get_directory_property(inherited DIRECTORY ${folder} DEFINITION QUADRILLE_PROFILE)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    get_target_property(profile ${target} QUADRILLE_PROFILE)
    if(NOT profile)
      set(profile ${inherited})
    endif()
    if(profile STREQUAL plain OR target MATCHES "^quadrille_.*_headers$" OR type MATCHES "INTERFACE|UTILITY|MODULE")
      continue()
    endif()
    get_target_property(flags quadrille_${profile}_headers QUADRILLE_FLAGS)
    target_compile_options(${target} BEFORE PRIVATE ${flags})
    # g++ uses the header only with the same macros, and -Wpedantic changes one.
    target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:quadrille_${profile}_headers,COMPILE_DEFINITIONS>)
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # GoogleTest passes a macro as an option
      target_compile_options(${target} PRIVATE -Wno-pedantic
        "$<FILTER:$<TARGET_PROPERTY:quadrille_${profile}_headers,COMPILE_OPTIONS>,INCLUDE,^-D>")
    endif()
    target_precompile_headers(${target} REUSE_FROM quadrille_${profile}_headers)
    # A header-only library in the precompiled header can put code that calls its own dependencies into every object.
    if(type STREQUAL EXECUTABLE)
      get_target_property(libraries quadrille_${profile}_headers QUADRILLE_DEPS)
      list(TRANSFORM libraries REPLACE ".+" "$<LINK_ONLY:\\0>")
      target_link_libraries(${target} PRIVATE ${libraries})
      if(TARGET quadrille_optimised_instances)  # as an option, it precedes the program's own objects
        target_link_options(${target} PRIVATE $<TARGET_OBJECTS:quadrille_optimised_instances>)
        set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS $<TARGET_OBJECTS:quadrille_optimised_instances>)
        add_dependencies(${target} quadrille_optimised_instances)
      endif()
    endif()
    # The flags have -fPIC. A program's -fPIE would not match the header.
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(below ${folders})
    quadrille_apply_profiles(${below})
  endforeach()
endfunction()

# Call this after all targets are defined.
function(quadrille_precompile)
  # g++ needs about as long for -Og as for -O0, because it inlines two thirds of the functions instead of generating code for
  # them. The programs are several times as fast. Any optimisation turns the library's assertions off by default.
  set(quick -O0)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(quick -Og -D_GLIBCXX_ASSERTIONS)
  endif()
  # What is installed as a library, and what has to keep up with it.
  quadrille_profile(optimised FLAGS -O1 -fPIC)
  # Code that runs briefly: command-line tools, examples and their generated messages.
  quadrille_profile(unoptimised FLAGS ${quick} -fPIC)
  if(QUADRILLE_TESTS)
    quadrille_profile(test FLAGS ${quick} -fPIC HEADERS gmock/gmock.h gtest/gtest.h httplib.h nlohmann/json.hpp pqxx/pqxx
      INSTANCES ${PROJECT_SOURCE_DIR}/tests/support/common_assertions.hpp
      DEPS GTest::gmock QuadrilleDep::httplib QuadrilleDep::pqxx)
  endif()
  if(NOT QUADRILLE_OPTIMISE AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    add_library(quadrille_optimised_instances OBJECT ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/optimised_instances.cpp)
    target_compile_options(quadrille_optimised_instances PRIVATE -O2)
    set_target_properties(quadrille_optimised_instances PROPERTIES QUADRILLE_PROFILE plain)
  endif()
  quadrille_apply_profiles(${PROJECT_SOURCE_DIR})
endfunction()
