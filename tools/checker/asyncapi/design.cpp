#include "checker/asyncapi/design.hpp"

#include "checker/asyncapi/application.hpp"
#include "checker/rules.hpp"
#include "core/lower_case.hpp"
#include "core/text_file.hpp"

#include <algorithm>
#include <cctype>
#include <set>

namespace quadrille::asyncapi {
namespace {

namespace fs = std::filesystem;

bool is_yaml_or_json(const fs::path& file) {
  const auto extension = lower_case(file.extension().string());
  return extension == ".yaml" || extension == ".yml" || extension == ".json";
}

std::set<fs::path> documents_in(const fs::path& path, Documents& documents) {
  std::error_code not_a_folder;
  if (!fs::is_directory(path, not_a_folder)) return is_yaml_or_json(path) ? std::set{path} : std::set<fs::path>();
  std::set<fs::path> files;
  for (const auto& entry : fs::recursive_directory_iterator(path)) {
    if (entry.path().extension() == ".proto") return {};
    if (is_yaml_or_json(entry) && entry.is_regular_file() && !entry.path().filename().string().starts_with('.'))
      files.insert(entry);
  }
  // Unrelated files, such as templates, need not be valid YAML.
  std::erase_if(files, [&](const fs::path& file) {
    return read_text_file(file, 64).find("asyncapi") == std::string::npos || !documents.open(file)["asyncapi"].exists();
  });
  return files;
}

/// Whether a subscription covers an address. Parameters, * and + match one segment; > and # match the rest.
bool covers(std::string_view pattern, std::string_view address) {
  const auto pop = [](std::string_view& text) {
    const auto segment = text.substr(0, text.find_first_of("./"));
    text.remove_prefix(std::min(text.size(), segment.size() + 1));
    return segment;
  };
  while (!pattern.empty() && !address.empty()) {
    const auto wanted = pop(pattern);
    const auto actual = pop(address);
    if (wanted == ">" || wanted == "#") return true;
    if (wanted != actual && wanted != "*" && wanted != "+" && !wanted.starts_with('{') && !actual.starts_with('{'))
      return false;
  }
  return pattern.empty() && address.empty();
}

/// Drops the package of shop.v1.OrderPlaced, but leaves order.placed whole.
std::string display_name(const ChannelMessage& message) {
  if (message.name.empty()) return message.address;
  const auto last = message.name.substr(message.name.rfind('.') + 1);
  return !last.empty() && std::isupper(static_cast<unsigned char>(last.front())) != 0 ? last : message.name;
}

class DesignBuilder {
 public:
  Design build(const std::vector<Application>& applications) {
    for (const auto& application : applications)
      for (const auto& operation : application.operations)
        for (const auto& message : operation.sends)
          sent_.emplace(event_for(message, application.participant, true), &message);
    for (const auto& application : applications) {
      auto& participant = design_.model.participants.emplace_back(application.participant);
      design_.domains[participant.name] = application.domain;
      for (const auto& operation : application.operations)
        participant.steps.push_back(step_for(operation, participant));
    }
    return std::move(design_);
  }

 private:
  std::string event_for(const ChannelMessage& message, const contract::Participant& participant, bool sent) {
    auto& events = design_.model.events;
    auto name = message.name.empty() ? message.address : message.name;
    if (events.contains(name) && events.at(name).subject != message.address) name += " on " + message.address;
    if (events.contains(name)) return name;
    auto& event = events[name];
    event.name = name;
    event.short_name = display_name(message);
    event.context = sent ? participant.name : "its sender";
    event.subject = message.address;
    event.fields = message.fields;
    event.location = participant.location;
    design_.comments[name] = message.description;
    const auto prefix = name + ".";
    for (const auto& [field, text] : message.field_descriptions) design_.comments[prefix + field] = text;
    return name;
  }

  /// Matches by address, then by name. Different names rule out a match only if both documents declare them.
  [[nodiscard]] std::set<std::string> events_received_as(const ChannelMessage& received) const {
    std::set<std::string> same_name;
    std::set<std::string> possible;
    for (const auto& [event, message] : sent_) {
      if (!covers(received.address, message->address)) continue;
      if (!received.name.empty() && lower_case(received.name) == lower_case(message->name)) same_name.insert(event);
      if (!received.declared_name || !message->declared_name) possible.insert(event);
    }
    return same_name.empty() ? possible : same_name;
  }

  contract::Step step_for(const Operation& operation, const contract::Participant& participant) {
    contract::Step step;
    step.name = step.rpc = step.input = operation.name;
    if (participant.find_step(step.name) != nullptr)
      throw std::runtime_error(participant.location.file + ": two operations or steps are named '" + step.name +
                               "'; rename one");
    step.participant = step.service = participant.name;
    step.location = participant.location;
    std::set<std::string> triggers;
    for (const auto& message : operation.receives) {
      auto events = events_received_as(message);
      if (events.empty()) events.insert(event_for(message, participant, false));
      triggers.merge(events);
    }
    step.triggers.assign(triggers.begin(), triggers.end());
    step.trigger_fields.resize(triggers.size());
    if (triggers.size() != 1) step.start = triggers.empty() ? contract::Start::command : contract::Start::any_of;
    for (const auto& message : operation.sends)
      step.outcomes.push_back({.fields = {""}, .events = {event_for(message, participant, true)}});
    return step;
  }

  Design design_;
  std::map<std::string, const ChannelMessage*> sent_;
};

}  // namespace

std::optional<Design> read_design(const std::vector<fs::path>& paths) {
  Documents documents;
  std::set<fs::path> files;
  std::string other;
  for (const auto& path : paths) {
    auto found = documents_in(path.lexically_normal(), documents);
    if (found.empty()) other = path.string();
    files.merge(found);
  }
  if (files.empty()) return std::nullopt;
  if (!other.empty())
    throw std::runtime_error(
        other +
        " is not AsyncAPI, and formats cannot be mixed; convert contracts with `quadrille export --format asyncapi`");
  std::vector<Application> applications;
  applications.reserve(files.size());
  for (const auto& file : files) applications.push_back(read_application(documents, documents.open(file)));
  const auto title = [](const Application& application) { return application.participant.name; };
  std::ranges::stable_sort(applications, {}, title);
  if (const auto twin = std::ranges::adjacent_find(applications, {}, title); twin != applications.end())
    throw std::runtime_error(twin->participant.location.file + " and " + std::next(twin)->participant.location.file +
                             " have the same info.title; pass one document per service");
  return DesignBuilder().build(applications);
}

std::vector<checker::Finding> check_design(const checker::Graph& graph) {
  const std::map<std::string, std::string> hints{
      {"QDR101", "add the sender's document, or correct the channel address or message name"},
      {"QDR102", "add the receiver's document, or remove the operation"},
      {"QDR140", "break the cycle, or waive this finding with --policy if the code limits the rounds"}};
  std::vector<checker::Finding> findings;
  const std::vector<checker::SagaFlow> no_sagas;
  checker::check_wiring({graph, no_sagas, findings});
  checker::check_cycles({graph, no_sagas, findings});
  for (auto& finding : findings) {
    if (hints.contains(finding.code)) finding.hint = hints.at(finding.code);
    // AsyncAPI cannot mark a message as final, or as a command with several senders.
    if (finding.code == "QDR102" || finding.code == "QDR103") finding.severity = checker::Severity::warning;
  }
  return findings;
}

}  // namespace quadrille::asyncapi
