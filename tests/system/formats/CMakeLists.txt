# What the programs write, given to the real readers of each format.
quadrille_tests(reader_tests IN system_test
  SOURCES command_request_test.cpp formats_test.cpp generated_code_test.cpp outputs_test.cpp
  DEPS quadrille::checker quadrille::memory quadrille::runtime quadrille::shop_order quadrille::validators QuadrilleDep::httplib
       nlohmann_json::nlohmann_json)
# The tool on a NATS server of other software. These are cheap, so the quick run has them.
quadrille_tests(observed_tests IN ports_test
  SOURCES message_list_test.cpp observed_system_test.cpp unread_input_test.cpp
  DEPS quadrille::embedded quadrille::jetstream quadrille::observe nlohmann_json::nlohmann_json)
add_dependencies(ports_test quadrille)
quadrille_tests(observed_slowly_tests IN system_test
  SOURCES observed_slowly_test.cpp
  DEPS quadrille::embedded quadrille::jetstream quadrille::validators nlohmann_json::nlohmann_json)

add_subdirectory(plugin)
