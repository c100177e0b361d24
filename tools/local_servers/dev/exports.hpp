#pragma once

#include "local_servers/dev/system.hpp"

#include <string>

namespace quadrille::dev {

/// The name of a participant or provider as a part of a variable's name, such as PAYMENT.
[[nodiscard]] std::string variable_prefix(const std::string& name);

/// Quotes text as one word for a POSIX shell.
[[nodiscard]] std::string shell_word(const std::string& text);

/// Shell `export` lines with the addresses of a system. They contain the database passwords.
[[nodiscard]] std::string export_lines(System& system, bool services_started);

/// The address and the OpenAPI document of each running participant, as the tracker's command form reads them.
[[nodiscard]] std::string services_json(System& system);

}  // namespace quadrille::dev
