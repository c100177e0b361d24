#include "runtime/config/configuration.hpp"

#include "core/redact.hpp"
#include "core/reloaded.hpp"
#include "core/version.hpp"
#include "quadrille/exit_code.hpp"
#include "runtime/config/common_options.hpp"
#include "runtime/config/environment.hpp"
#include "runtime/config/manual.hpp"
#include "runtime/config/settings_file.hpp"

#include <algorithm>
#include <cstdlib>
#include <iomanip>
#include <iostream>
#include <set>
#include <sstream>
#include <string_view>

namespace quadrille::runtime {
namespace {

bool is_setting(const CLI::Option& option) { return !option.get_envname().empty(); }

std::vector<const CLI::Option*> settings_of(const CLI::App& app) {
  auto options = app.get_options();
  std::erase_if(options, [](const CLI::Option* option) { return !is_setting(*option); });
  return {options.begin(), options.end()};
}

std::string name_of(const CLI::Option& option) { return option.get_single_name(); }

const char* in_environment(const CLI::Option& option) {
  const auto* value = std::getenv(option.get_envname().c_str());
  return value == nullptr || *value == '\0' ? nullptr : value;
}

std::string redacted_literal(const std::string& value) {
  std::ostringstream text;
  text << std::quoted(without_password(value));
  return text.str();
}

/// As the file would have it.
std::string value_of(const CLI::Option& option) {
  if (option.count() == 0) return redacted_literal(option.get_default_str());
  const auto& values = option.results();
  if (values.size() == 1) return redacted_literal(values.front());
  std::string list;
  for (const auto& value : values) list += (list.empty() ? "[" : ", ") + redacted_literal(value);
  return list + "]";
}

SettingForm form_of_setting(const CLI::Option* option) {
  if (option == nullptr) return SettingForm::text;
  if (option->get_items_expected_max() > 1) return SettingForm::list;
  const auto type = option->get_type_name();
  return type.starts_with("TEXT") || type.starts_with("URL") || type.starts_with("PATH") ? SettingForm::text
                                                                                         : SettingForm::word;
}

std::vector<SettingsEntry> entries_in_file(const std::string& file, const CLI::App& app) {
  try {
    return read_settings_file(file,
                              [&](const auto& name) { return form_of_setting(app.get_option_no_throw("--" + name)); });
  } catch (const std::runtime_error& error) {
    throw CLI::ConfigError(std::string("--config ") + error.what());
  }
}

/// The entries that apply to participant `own`. `several` is empty in a program with one participant.
std::vector<SettingsEntry> entries_for(const std::string& own, const std::vector<std::string>& several,
                                       const std::string& file, const std::vector<SettingsEntry>& all) {
  const auto addressed = [&](const SettingsEntry& entry) { return std::ranges::count(several, entry.prefix) > 0; };
  std::set<std::string> overridden;
  for (const auto& entry : all)
    if (entry.prefix == own) overridden.insert(entry.name);
  std::vector<SettingsEntry> entries;
  for (auto entry : all) {
    const auto place = file + ":" + std::to_string(entry.line) + ": ";
    if (entry.name == "participant" && entry.prefix.empty()) {
      if (!several.empty() || entry.values == std::vector{own}) continue;
      throw CLI::ConfigError("--config " + place + "the file is for another participant; use that of " + own);
    }
    if (!entry.prefix.empty() && entry.prefix != own) {
      if (addressed(entry)) continue;
      throw CLI::ConfigError("--config " + place + "this program has no participant '" + entry.prefix +
                             "'; correct the prefix or remove the line");
    }
    if (entry.prefix != own && overridden.contains(entry.name)) continue;
    for (auto& value : entry.values) value = fill_placeholder(std::move(value), "{participant}", own);
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

Configuration::Configuration(CLI::App& app) : app_(app) {
  app.set_version_flag("--version", version_text(app.get_name()), "Print the version, commit and libraries, then exit");
  app.add_option("--config", file_,
                 "Settings file with one `name = value` per line, such as nats-url = \"nats://...\"")
      ->check(CLI::ExistingFile);
  app.add_option("--manual", manual_)->check(CLI::IsMember({"man", "markdown"}))->group("");
  app.add_option(program_participant_flag, participants_)->group("");
  app.add_flag("--print-config", print_, "Print and validate all settings with their sources, then exit");
}

std::optional<int> Configuration::read(int argc, char** argv) {
  if (!mistakes_.empty()) {
    std::cerr << mistakes_;
    return set_up_is_wrong;
  }
  prepare_environment(app_);
  try {
    accept_foreign_flags(argc, argv);
    app_.parse(argc, argv);
    check_environment(app_);
    if (!manual_.empty()) {
      std::cout << manual_page(app_, manual_ == "man" ? ManualFormat::roff : ManualFormat::markdown,
                               {std::string(version()), std::string(commit_date())});
      return 0;
    }
    if (!file_.empty()) apply_file();
    if (print_) std::cout << text() << std::flush;
    check();
    if (finish_) finish_();
  } catch (const CLI::Success& success) {
    return app_.exit(success);
  } catch (const CLI::ParseError& error) {
    return complain(error.what());
  }
  return print_ ? std::optional(0) : std::nullopt;
}

void Configuration::accept_foreign_flags(int argc, char** argv) {
  for (int i = 1; i < argc && is_foreign_; ++i) {
    const std::string word = argv[i];
    const auto flag = word.substr(0, word.find('='));
    const bool is_name = flag.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos &&
                         flag.find_first_not_of('-') == 2;
    if (is_name && app_.get_option_no_throw(flag) == nullptr && is_foreign_(flag.substr(2)))
      app_.add_option(flag)->group("");
  }
}

void Configuration::apply_file() {
  hash_ = content_hash({file_});
  for (const auto& entry : entries_for(app_.get_name(), participants_, file_, entries_in_file(file_, app_))) {
    const auto place = file_ + ":" + std::to_string(entry.line) + ": ";
    const auto error = [&](const std::string& message) { return CLI::ConfigError("--config " + place + message); };
    auto* option = app_.get_option_no_throw("--" + entry.name);
    const bool is_unknown = option == nullptr || !is_setting(*option);
    if (is_unknown && is_foreign_ && is_foreign_(entry.prefix.empty() ? entry.name : entry.prefix + "." + entry.name))
      continue;
    if (is_unknown)
      throw error("there is no setting '" + entry.name + "'; use the name of a flag without its leading dashes");
    const bool is_list = form_of_setting(option) == SettingForm::list;
    const auto [known, first] = in_file_.try_emplace(option, FileEntry{entry.line, option->count() == 0});
    if (!is_list && !first) {
      std::cerr << "warning: " << place << entry.name << " is already set in line " << known->second.line
                << ", which takes precedence; remove one of the two\n";
      continue;
    }
    if (!known->second.applies) continue;
    if (!is_list && entry.values.size() != 1)
      throw error(entry.name + " takes one value; put it in one pair of quotes");
    option->add_result(entry.values);
  }
  for (auto* option : app_.get_options())
    if (const auto entry = in_file_.find(option);
        entry != in_file_.end() && entry->second.applies && option->count() > 0)
      option->run_callback();
}

std::function<std::string()> Configuration::follow(const std::string& name) const {
  const auto* option = app_.get_option("--" + name);
  const auto entry = in_file_.find(option);
  if (entry == in_file_.end() || !entry->second.applies || !std::filesystem::is_regular_file(file_)) return {};
  std::map<std::string, SettingForm> forms;
  for (const auto* setting : settings_of(app_)) forms[name_of(*setting)] = form_of_setting(setting);
  const auto file = std::filesystem::absolute(file_).string();
  const auto load = [=, own = app_.get_name(), several = participants_, hash = hash_,
                     first = option->results().front()]() mutable {
    if (content_hash({file}) == hash) return first;  // the file is unchanged
    const auto entries = read_settings_file(file, [&](const std::string& setting) { return forms[setting]; });
    for (const auto& found : entries_for(own, several, file, entries))
      if (found.name == name && found.values.size() == 1) return found.values.front();
    throw std::runtime_error(file + " no longer sets " + name);
  };
  const auto value = std::make_shared<Reloaded<std::string>>(
      std::vector{file}, load, [](const std::string& text) { std::cerr << "warning: " + text + "\n"; });
  return [value] { return *value->get(); };
}

void Configuration::check() const {
  const auto given = [&](const std::string& name) {
    const auto* option = app_.get_option("--" + name);
    return option->count() > 0 && !option->results().front().empty();
  };
  for (const auto& name : required_)
    if (!given(name))
      throw CLI::RequiredError("--" + name + " (or " + app_.get_option("--" + name)->get_envname() + ", or " + name +
                               " in the file of --config)");
  for (const auto& [one, other] : together_)
    if (given(one) != given(other)) {
      const auto& [there, missing] = given(one) ? std::tie(one, other) : std::tie(other, one);
      throw CLI::RequiresError("--" + there, "--" + missing + " (or " + app_.get_option("--" + missing)->get_envname() +
                                                 ", or " + missing + " in the file of --config)");
    }
}

bool Configuration::given_by_flag(const CLI::Option& option) const {
  return std::ranges::find(app_.parse_order(), &option) != app_.parse_order().end();
}

std::string Configuration::origin(const CLI::Option& option) const {
  const auto file = in_file_.find(&option);
  const auto variable = "environment " + option.get_envname();
  if (file != in_file_.end() && file->second.applies) return "file " + file_ + ":" + std::to_string(file->second.line);
  const std::string file_too = file == in_file_.end() ? "" : "the file";
  if (given_by_flag(option)) {
    const std::string variable_too = in_environment(option) == nullptr ? "" : "the environment";
    const std::string both = variable_too.empty() || file_too.empty() ? "" : " and ";
    const auto others = variable_too + both + file_too;
    return "flag" + (others.empty() ? "" : ", instead of " + others);
  }
  if (in_environment(option) != nullptr) return variable + (file_too.empty() ? "" : ", instead of " + file_too);
  return option.get_default_str().empty() ? "not set" : "default";
}

std::string Configuration::text() const {
  std::ostringstream out;
  out << "# " << app_.get_name() << " " << version()
      << ": flags take precedence, then the environment, then the --config file\n";
  for (const auto* option : settings_of(app_)) {
    const auto from = origin(*option);
    const auto line =
        (from == "not set" || from == "default" ? "# " : "") + name_of(*option) + " = " + value_of(*option);
    out << line << std::string(line.size() < 48 ? 48 - line.size() : 1, ' ') << "# " << from << "\n";
  }
  for (const auto& variable : unread_variables(app_))
    out << "# " << variable << " is in the environment, and no setting reads it\n";
  return out.str();
}

std::string Configuration::explanation(const std::string& error) const {
  for (const auto* option : settings_of(app_)) {
    const auto flag = "--" + name_of(*option);
    if (!error.starts_with(flag + ":") && !error.starts_with(flag + " ") &&
        !error.starts_with("Could not convert: " + flag + " "))
      continue;
    const auto from = origin(*option);
    return (from == "not set" || from == "default" ? "" : "It comes from: " + from + "\n") + "About " + flag + ": " +
           option->get_description() + "\n";
  }
  return {};
}

int Configuration::complain(const std::string& error) const {
  std::cerr << without_password(error) << "\n"
            << explanation(error) << "--help lists all settings, --print-config shows where each value comes from\n";
  return set_up_is_wrong;
}

}  // namespace quadrille::runtime
