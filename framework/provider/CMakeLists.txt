quadrille_library(provider
  SOURCES access_token.cpp answer.cpp endpoint.cpp masking.cpp outcome.cpp provider.cpp request.cpp
  DEPS quadrille::api nlohmann_json::nlohmann_json PRIVATE quadrille::runtime)
