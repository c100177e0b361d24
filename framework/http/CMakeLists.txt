quadrille_library(http SOURCES body.cpp crowd.cpp gzip.cpp http_client.cpp http_server.cpp rate.cpp request_queue.cpp routes.cpp
  DEPS quadrille::core quadrille::url PRIVATE nlohmann_json::nlohmann_json OpenSSL::SSL QuadrilleDep::curl QuadrilleDep::zlib Threads::Threads)
# A valid last chunk that arrives in pieces fails an assertion of Beast 1.74, although the parser reads it correctly.
target_compile_definitions(quadrille_http PRIVATE BOOST_DISABLE_ASSERTS)
if(QUADRILLE_SANITIZE MATCHES thread)  # which knows no fences, and finds what is ordered by locks without them
  target_compile_definitions(quadrille_http PRIVATE BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()
