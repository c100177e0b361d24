#pragma once

#include <string>

namespace quadrille::embedded {

/// The SCRAM-SHA-256 secret of a generated ASCII password, in the form that PostgreSQL takes in place of a password.
///
/// It has one iteration instead of 4,096, which every client would repeat for every connection. Iterations protect only
/// a password that can be guessed, so do not use this for one that a person chose.
[[nodiscard]] std::string scram_secret(const std::string& random_password);

}  // namespace quadrille::embedded
