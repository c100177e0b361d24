#include "cli/commands/nats_arguments.hpp"

#include "cli/commands/project_defaults.hpp"
#include "jetstream/tool_settings.hpp"

#include <algorithm>

namespace quadrille::tool {

runtime::NatsFlags flags_of(jetstream::JetStreamSettings& settings) {
  return {settings.url,           settings.credentials_file, settings.nkey,        settings.nkey_seed_file,
          settings.tls_ca,        settings.tls_certificate,  settings.tls_key,     settings.user,
          settings.password_file, settings.domain,           settings.inbox_prefix};
}

CLI::Option* NatsArguments::add_to(CLI::App& command) {
  auto* where = runtime::add_nats_options(command, flags_of(given));
  command
      .add_option("--as", as,
                  "NATS user whose inbox (_INBOX_<user>) receives replies; default: the user in the URL, or operator")
      ->envname("QUADRILLE_NATS_USER");
  url_options.push_back(where);
  return where;
}

jetstream::JetStreamSettings NatsArguments::settings() const {
  auto chosen = given;
  if (!url_options.empty() && std::ranges::all_of(url_options, &CLI::Option::empty))
    if (const auto url = project_nats_url(); !url.empty()) chosen.url = url;
  auto settings = jetstream::settings_of_tool(chosen);
  if (!as.empty()) settings.client_name = as;
  return settings;
}

}  // namespace quadrille::tool
