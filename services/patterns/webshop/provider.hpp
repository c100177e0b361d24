#pragma once

#include "quadrille/quadrille.hpp"

#include <httplib.h>

#include <string>

namespace recipes {

/// Returns a successful response, or one with the status `refusal`. Throws for all others.
inline httplib::Response post(const std::string& url, const std::string& path, const std::string& key,
                              const httplib::Params& form, int refusal = 0) {
  httplib::Client client(url);
  client.set_connection_timeout(5);
  client.set_read_timeout(20);
  const auto response = client.Post(path, {{"Idempotency-Key", key}}, form);
  if (!response) throw quadrille::Unknown("POST " + path);
  const int status = response->status;
  if (status / 100 == 2 || status == refusal) return *response;
  if (status >= 500 || status == 409) throw quadrille::Unknown("POST " + path + " (" + std::to_string(status) + ")");
  const bool temporary = status == 408 || status == 429;
  throw quadrille::Error(temporary ? quadrille::Disposition::retry : quadrille::Disposition::park,
                         "POST " + path + " returned " + std::to_string(status));
}

}  // namespace recipes
