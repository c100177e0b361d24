#include "cli/commands/person.hpp"

#include <cstdlib>
#include <pwd.h>
#include <unistd.h>

namespace quadrille::tool {

std::string login_name() {
  for (const auto* variable : {"SUDO_USER", "USER", "LOGNAME"})
    if (const auto* name = std::getenv(variable); name != nullptr && *name != '\0') return name;
  const auto* entry = getpwuid(getuid());
  return entry == nullptr ? "uid " + std::to_string(getuid()) : entry->pw_name;
}

void Person::add_to(CLI::App& command) {
  command.add_option("--who", who, "Operator name for the audit trail and ActTaken; default: the login name")
      ->envname("QUADRILLE_WHO");
  command.add_option("--why", why, "Reason for the audit trail and ActTaken; every action needs one");
}

void Person::check() const {
  if (why.empty()) throw CLI::RequiredError("--why (an operator action is recorded with its reason)");
}

}  // namespace quadrille::tool
