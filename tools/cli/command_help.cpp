#include "cli/command_help.hpp"

#include "cli/commands/nats_arguments.hpp"

#include <memory>
#include <regex>
#include <set>

namespace quadrille::tool {
namespace {

/// CLI11 appends the names of an option's checks to its type, as in TEXT:FILE or INT:INT in [1 - 9].
std::string value_name(const std::string& type) {
  const auto colon = type.find(':');
  auto name = type.substr(0, colon);
  const auto check = colon == std::string::npos ? "" : type.substr(colon + 1);
  if (name == "INT" || name == "UINT" || name == "FLOAT") name = "NUMBER";
  if (check == "FILE" || check == "DIR") return check;
  if (check.starts_with('{')) return std::regex_replace(check.substr(1, check.find('}') - 1), std::regex(","), "|");
  const auto range = check.find('[');
  return range == std::string::npos ? name : name + " " + check.substr(range);
}

/// Leaves out the parser's notation, and shows the login flags as one line.
class CommandFormatter final : public CLI::Formatter {
 public:
  explicit CommandFormatter(const CLI::App& login) {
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

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_type_size() == 0 || option->get_type_name().empty()) return {};
    return " " + value_name(option->get_type_name()) + (option->get_expected_max() > 1 ? "..." : "");
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    std::string notes;
    const auto note = [&](const std::string& text) { notes += (notes.empty() ? "" : "; ") + text; };
    if (option->get_required()) note("required");
    if (option->get_type_size() != 0 && !option->get_default_str().empty())
      note("default: " + option->get_default_str());
    for (const auto* other : option->get_needs()) note("with " + other->get_name());
    if (!option->get_envname().empty()) note("variable " + option->get_envname());
    return option->get_description() + (notes.empty() ? "" : " (" + notes + ")");
  }

#if CLI11_VERSION_MAJOR == 2 && CLI11_VERSION_MINOR < 5
  std::string make_expanded(const CLI::App* app) const override {
    return app->get_name().empty() ? make_section(app) : Formatter::make_expanded(app);
  }
#else
  std::string make_expanded(const CLI::App* app, CLI::AppFormatMode mode) const override {
    return app->get_name().empty() ? make_section(app) : Formatter::make_expanded(app, mode);
  }
#endif

 private:
  /// A group of options is a section like the others.
  std::string make_section(const CLI::App* group) const {
    const auto options = group->get_options(
        [group](const CLI::Option* option) { return !option->get_group().empty() && option != group->get_help_ptr(); });
    return make_group(group->get_group() + (group->get_require_option_max() == 1 ? " (one of these)" : ""), false,
                      options);
  }

  std::set<std::string> variables_;
};

void format_commands(CLI::App& app, const std::shared_ptr<CommandFormatter>& formatter) {
  for (auto* command : app.get_subcommands({})) format_commands(*command->formatter(formatter), formatter);
}

}  // namespace

void format_command_help(CLI::App& app) {
  CLI::App login;
  login.set_help_flag();
  jetstream::JetStreamSettings unused;
  runtime::add_nats_login(login, flags_of(unused));
  const auto formatter = std::make_shared<CommandFormatter>(login);
  format_commands(app, formatter);
  std::string text = "NATS login, after a command that connects:\n";
  for (const auto* option : login.get_options()) text += formatter->Formatter::make_option(option, false);
  app.footer(text + "For a second server, write --contracts-user, --contracts-tls-ca, --target-user and so on.");
}

}  // namespace quadrille::tool
