quadrille_contract(tea_contracts PROTOS tea_events.proto)
quadrille_program(tea_program SOURCES program.cpp DEPS ${CMAKE_DL_LIBS})

set_target_properties(tea_program PROPERTIES ENABLE_EXPORTS ON)
target_link_libraries(tea_program PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,tea_contracts>")

add_library(tea_plugin MODULE plugin.cpp)
target_include_directories(tea_plugin SYSTEM PRIVATE $<TARGET_PROPERTY:tea_contracts,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(tea_plugin PRIVATE tea_program protobuf::libprotobuf)

add_test(NAME GeneratedCode.ProgramAndPluginShareOneContract COMMAND tea_program $<TARGET_FILE:tea_plugin>)
set_tests_properties(GeneratedCode.ProgramAndPluginShareOneContract PROPERTIES LABELS integration)
