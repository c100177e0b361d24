# Optional, so that only a program that names it links libcurl.
if(TARGET QuadrilleDep::curl)
  quadrille_library(provider
    SOURCES access_token.cpp answer.cpp connections.cpp endpoint.cpp masking.cpp outcome.cpp provider.cpp request.cpp
    DEPS quadrille::api nlohmann_json::nlohmann_json PRIVATE quadrille::runtime QuadrilleDep::curl)
endif()
