#include "cli/login_help.hpp"

#include "cli/commands/nats_arguments.hpp"

#include <memory>
#include <set>

namespace quadrille::tool {
namespace {

class LoginFormatter final : public CLI::Formatter {
 public:
  explicit LoginFormatter(const CLI::App& login) {
    for (const auto* option : login.get_options()) variables_.insert(option->get_envname());
  }

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    const auto name = option->get_name();
    if (!variables_.contains(option->get_envname()) || name == "--as")
      return Formatter::make_option(option, is_positional);
    if (!name.ends_with("-user")) return {};
    const auto prefix = name.substr(0, name.rfind('-'));
    auto flags = "  " + prefix + (prefix == "--nats" ? "-*, --tls-*" : "-*");
    flags.resize(get_column_width(), ' ');
    return flags + "NATS login" + (prefix == "--nats" ? "" : " for the " + prefix.substr(2)) +
           "; `quadrille --help` lists these flags\n";
  }

 private:
  std::set<std::string> variables_;
};

void format_commands(CLI::App& app, const std::shared_ptr<LoginFormatter>& formatter) {
  for (auto* command : app.get_subcommands({})) format_commands(*command->formatter(formatter), formatter);
}

}  // namespace

void list_login_flags_once(CLI::App& app) {
  CLI::App login;
  login.set_help_flag();
  jetstream::JetStreamSettings unused;
  runtime::add_nats_login(login, flags_of(unused));
  format_commands(app, std::make_shared<LoginFormatter>(login));
  std::string text = "NATS login, after a command that connects:\n";
  for (const auto* option : login.get_options()) text += CLI::Formatter().make_option(option, false);
  app.footer(text + "For a second server, write --contracts-user, --contracts-tls-ca, --target-user and so on.");
}

}  // namespace quadrille::tool
