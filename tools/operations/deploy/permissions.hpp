#pragma once

#include "contract/model.hpp"
#include "core/layout.hpp"

#include <string>

namespace quadrille::deploy {

/// A configuration for nats-server in which each participant is a user of its name that may publish what its contract
/// declares, read its own durables and acknowledge on them, answer what it is asked, and nothing else; a user
/// `deployer` that may do everything with streams; `operator`, who may read everything, ask everybody and make them
/// act; and `tracker`, who may read and ask. Each has an account of its name to itself. Passwords are variables
/// (`$PAYMENT_PASSWORD`) that the server takes from its environment. Include it in the server's configuration. The
/// topology has to be there before: services may not create it.
[[nodiscard]] std::string nats_permissions(const contract::Model& model, const Layout& layout = {});

/// PAYMENT_PASSWORD
[[nodiscard]] std::string password_variable(const std::string& user);

/// False if the names of a declared consumer would match other consumers too, or break the configuration.
[[nodiscard]] bool can_be_granted(const std::string& stream, const std::string& consumer);

}  // namespace quadrille::deploy
