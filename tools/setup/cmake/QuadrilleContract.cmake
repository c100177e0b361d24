# quadrille_contract(TARGET PROTOS a.proto ... [IMPORT_DIR dirs...] [DEPS targets...]): a library of the messages and, for
# each file that declares a participant, the header `a.steps.hpp` with the base class of its steps. Files import each
# other, and C++ includes what is made of them, by their names below IMPORT_DIR, by default the current source folder.
# They can also import what the targets in DEPS can.
include_guard(GLOBAL)
include(${CMAKE_CURRENT_LIST_DIR}/QuadrilleDependencies.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/QuadrilleLinker.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/QuadrilleSteps.cmake)
cmake_policy(SET CMP0116 NEW)  # what protoc says of imports is understood, whatever the policies of who includes this

# The release in a Protobuf version: 21 for 3.21.12, and 25 for both 4.25.1 (the library) and 25.1 (protoc).
function(quadrille_protobuf_release result version)
  string(REGEX MATCH "^([0-9]\\.)?([0-9]+)" ignored "${version}")
  set(${result} "${CMAKE_MATCH_2}" PARENT_SCOPE)
endfunction()

# Stops the configuration unless protoc, libprotobuf and an installed Quadrille belong to one Protobuf release.
function(quadrille_check_protobuf)
  if(NOT Protobuf_VERSION)
    return()
  endif()
  quadrille_protobuf_release(library "${Protobuf_VERSION}")
  quadrille_protobuf_release(built_with "${QUADRILLE_PROTOBUF_VERSION}")
  if(built_with AND NOT built_with EQUAL library)
    message(FATAL_ERROR "Quadrille was built with Protobuf ${QUADRILLE_PROTOBUF_VERSION}, but this project found "
      "${Protobuf_VERSION}. Set Protobuf_ROOT to the matching installation in a new build folder, or rebuild Quadrille.")
  endif()
  get_target_property(imported protobuf::protoc IMPORTED)
  if(NOT imported)  # built by this project, together with its library
    return()
  endif()
  get_target_property(protoc protobuf::protoc LOCATION)
  execute_process(COMMAND "${protoc}" --version OUTPUT_VARIABLE output ERROR_QUIET)
  string(REGEX MATCH "[0-9][0-9.]*" version "${output}")
  quadrille_protobuf_release(compiler "${version}")
  if(NOT compiler EQUAL library)
    message(FATAL_ERROR "${protoc} reports version '${version}', but libprotobuf is ${Protobuf_VERSION}, so generated code "
      "would not compile. Set Protobuf_PROTOC_EXECUTABLE to the protoc of that library.")
  endif()
endfunction()

# The name under which a file of TARGET is imported. As for protoc, the first folder that holds the file decides.
function(quadrille_import_name result target proto)
  get_property(folders TARGET ${target} PROPERTY QUADRILLE_IMPORT_DIRS)
  foreach(folder IN LISTS folders)
    file(RELATIVE_PATH name ${folder} ${proto})
    if(NOT name MATCHES "^\\.\\./")
      set(${result} ${name} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  list(JOIN folders " or " folders)
  message(FATAL_ERROR "${proto} is not below IMPORT_DIR, ${folders}: name a folder that it is in")
endfunction()

# Appends to the QUADRILLE_PROTO_PATH of TARGET the folders of all message libraries that it links, directly or not.
function(quadrille_inherit_import_dirs target)
  get_property(path TARGET ${target} PROPERTY QUADRILLE_PROTO_PATH)
  get_property(open TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(seen)
  while(NOT "${open}" STREQUAL "")
    list(POP_FRONT open library)
    list(FIND seen "${library}" place)
    if(NOT TARGET "${library}" OR place GREATER_EQUAL 0)
      continue()
    endif()
    list(APPEND seen ${library})
    get_property(folders TARGET ${library} PROPERTY QUADRILLE_IMPORT_DIRS)
    get_property(further TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(APPEND path ${folders})
    list(APPEND open ${further})
  endwhile()
  list(REMOVE_DUPLICATES path)
  set_property(TARGET ${target} PROPERTY QUADRILLE_PROTO_PATH ${path})
endfunction()

# Tells protoc where the files of TARGET and their imports lie.
function(quadrille_set_import_dirs target)
  set(folders)
  foreach(folder IN LISTS ARGN)
    get_filename_component(folder ${folder} ABSOLUTE)
    list(APPEND folders ${folder})
  endforeach()
  set_property(TARGET ${target} PROPERTY QUADRILLE_IMPORT_DIRS ${folders})
  set_property(TARGET ${target} PROPERTY QUADRILLE_PROTO_PATH ${folders} ${QUADRILLE_CONTRACTS_DIR})
  # A target in DEPS may be defined further down, so this waits for the end of the configuration.
  cmake_language(EVAL CODE
    "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]] CALL quadrille_inherit_import_dirs [[${target}]])")
endfunction()

# protoc's option for those folders.
function(quadrille_proto_path result target)
  set(${result} "--proto_path=$<JOIN:$<TARGET_PROPERTY:${target},QUADRILLE_PROTO_PATH>,:>" PARENT_SCOPE)
endfunction()

# Lets protoc write ENDINGS of a file of TARGET, and do so again when the file has changed, or anything that it imports.
# `written` gets what that is.
function(quadrille_protoc written target proto)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "" "ENDINGS;OPTIONS;DEPENDS")
  get_filename_component(proto ${proto} ABSOLUTE)
  quadrille_import_name(name ${target} ${proto})
  quadrille_proto_path(proto_path ${target})
  string(REGEX REPLACE "\\.proto$" "" stem ${name})
  list(TRANSFORM arg_ENDINGS PREPEND ${CMAKE_CURRENT_BINARY_DIR}/generated/${stem} OUTPUT_VARIABLE outputs)
  list(GET arg_ENDINGS 0 ending)
  # protoc sorts the outputs in its dependency file. Ninja always reruns a command whose first output differs from that.
  list(SORT outputs)
  list(GET outputs 0 first)
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND protobuf::protoc ${arg_OPTIONS} --dependency_out=${first}.d ${proto_path} ${proto}
    COMMAND ${CMAKE_COMMAND} -DDEPFILE=${first}.d -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/escape-depfile.cmake
    DEPENDS ${proto} protobuf::protoc ${arg_DEPENDS}
    DEPFILE ${first}.d
    COMMENT "${stem}${ending}"
    VERBATIM)
  set(${written} ${outputs} PARENT_SCOPE)
endfunction()

# Whether a file has options that stand for further messages. The answer can change with each edit of the file.
function(quadrille_needs_completion result proto)
  set(${result} FALSE PARENT_SCOPE)
  get_filename_component(proto ${proto} ABSOLUTE)
  get_source_file_property(generated ${proto} GENERATED)
  if(generated OR NOT EXISTS ${proto} OR proto MATCHES "_events\\.proto$")
    return()
  endif()
  file(READ ${proto} text)
  if(NOT text MATCHES "v1\\.(saga|participant) *\\)")
    return()
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${proto})
  string(REGEX REPLACE "timeout[^a-z]*(armed_by|after)" "" text "${text}")  # that of a step stands for nothing
  if(text MATCHES "or_fails" OR (NOT text MATCHES "v1\\.participant *\\)" AND text MATCHES "v1\\.orchestration *\\)|timeout"))
    set(${result} TRUE PARENT_SCOPE)
  endif()
endfunction()

# The classes of such a file. The plugin writes a copy with those messages, and protoc compiles that.
function(quadrille_completed_classes written target proto)
  set(out ${CMAKE_CURRENT_BINARY_DIR}/generated)
  get_filename_component(proto ${proto} ABSOLUTE)
  quadrille_import_name(name ${target} ${proto})
  quadrille_proto_path(proto_path ${target})
  string(REGEX REPLACE "\\.proto$" "" stem ${name})
  quadrille_protoc(copy ${target} ${proto} ENDINGS .complete/${name}
    OPTIONS --plugin=protoc-gen-quadrille=$<TARGET_FILE:quadrille::protoc-gen-quadrille> --quadrille_out=complete:${out}
    DEPENDS quadrille::protoc-gen-quadrille)
  add_custom_command(
    OUTPUT ${out}/${stem}.pb.cc ${out}/${stem}.pb.h
    COMMAND protobuf::protoc --cpp_out=${out} -I ${out}/${stem}.complete ${proto_path} ${copy}
    DEPENDS ${copy} protobuf::protoc
    COMMENT "${stem}.pb.cc"
    VERBATIM)
  set(${written} ${out}/${stem}.pb.cc ${out}/${stem}.pb.h PARENT_SCOPE)
endfunction()

# The C++ classes of .proto files, without the steps.
function(quadrille_messages target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "IMPORT_DIR;PROTOS;DEPS")
  if(NOT arg_IMPORT_DIR)
    set(arg_IMPORT_DIR ${CMAKE_CURRENT_SOURCE_DIR})
  endif()
  if(NOT TARGET protobuf::protoc)  # a parent project does not see the targets that a subproject imports
    quadrille_find_protobuf()
  endif()
  if(NOT TARGET protobuf::protoc)
    message(FATAL_ERROR "protoc was not found. Install protobuf-compiler, or set Protobuf_PROTOC_EXECUTABLE.")
  endif()
  quadrille_check_protobuf()
  set(out ${CMAKE_CURRENT_BINARY_DIR}/generated)
  file(MAKE_DIRECTORY ${out})
  add_library(${target} STATIC ${arg_PROTOS})
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)  # protoc gives the same names in each file
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf ${arg_DEPS})
  target_include_directories(${target} SYSTEM PUBLIC $<BUILD_INTERFACE:${out}>)
  quadrille_set_import_dirs(${target} ${arg_IMPORT_DIR})
  foreach(proto ${arg_PROTOS})
    quadrille_needs_completion(incomplete ${proto})
    if(incomplete)
      quadrille_completed_classes(classes ${target} ${proto})
    else()
      quadrille_protoc(classes ${target} ${proto} ENDINGS .pb.cc .pb.h OPTIONS --cpp_out=${out})
    endif()
    target_sources(${target} PRIVATE ${classes})
  endforeach()
endfunction()

function(quadrille_contract target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "IMPORT_DIR;PROTOS;DEPS")
  if(NOT arg_IMPORT_DIR)
    set(arg_IMPORT_DIR ${CMAKE_CURRENT_SOURCE_DIR})
  endif()
  quadrille_messages(${target} PROTOS ${arg_PROTOS} IMPORT_DIR ${arg_IMPORT_DIR} DEPS quadrille::api ${arg_DEPS})
  foreach(proto ${arg_PROTOS})
    if(proto MATCHES "_events\\.proto$")
      continue()
    endif()
    quadrille_protoc(header ${target} ${proto} ENDINGS .steps.hpp
      OPTIONS --plugin=protoc-gen-quadrille=$<TARGET_FILE:quadrille::protoc-gen-quadrille>
              --quadrille_out=${CMAKE_CURRENT_BINARY_DIR}/generated
      DEPENDS quadrille::protoc-gen-quadrille)
    target_sources(${target} PRIVATE ${header})
    list(GET header 0 first)
    file(RELATIVE_PATH name ${CMAKE_CURRENT_BINARY_DIR}/generated ${first})
    string(REGEX REPLACE "\\.[a-z]+\\.hpp$" "" stem ${name})
    set_property(TARGET ${target} APPEND PROPERTY QUADRILLE_STEP_FILES ${stem})
  endforeach()
endfunction()

# quadrille_local_providers(FOLDER): builds each FOLDER/NAME.cpp as the program local-NAME, with cpp-httplib,
# nlohmann/json and libcrypto. `quadrille dev run --project` starts it in place of the provider NAME.
function(quadrille_local_providers folder)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  foreach(source IN LISTS sources)
    get_filename_component(name ${source} NAME_WLE)
    add_executable(local-${name} ${source})
    target_link_libraries(local-${name} PRIVATE QuadrilleDep::local_provider)
  endforeach()
endfunction()
