#include "replay/mermaid.hpp"

#include "core/short_name.hpp"

#include <algorithm>
#include <cctype>
#include <map>

namespace quadrille::replay {
namespace {

/// A name in a diagram. Whoever may publish chose it: signs with a meaning there, or the end of the line, would draw.
std::string name_in_diagram(const std::string& text) {
  std::string safe;
  for (const char c : text)
    safe += std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.' ? c : '?';
  return safe;
}

}  // namespace

std::string as_mermaid(const std::vector<Entry>& entries) {
  std::string text = "sequenceDiagram\n";
  std::vector<std::string> participants;
  std::map<std::string, std::string> source_of;
  for (const auto& entry : entries) {
    source_of[entry.event.id] = entry.event.source;
    if (std::ranges::find(participants, entry.event.source) == participants.end())
      participants.push_back(entry.event.source);
  }
  for (std::size_t i = 0; i < participants.size(); ++i)
    text += "  participant p" + std::to_string(i) + " as " + name_in_diagram(participants[i]) + "\n";
  const auto lane = [&](const std::string& source) {
    return "p" + std::to_string(std::ranges::find(participants, source) - participants.begin());
  };
  for (const auto& entry : entries) {
    const auto cause = source_of.find(entry.event.causation_id);
    const auto to = lane(entry.event.source);
    const auto trouble = trouble_text(entry);
    const auto what = name_in_diagram(short_name(entry.event.type)) + "@" + std::to_string(entry.event.version) + " " +
                      span_text(entry.since_before) + (trouble.empty() ? "" : ", " + trouble);
    text += "  " + (cause == source_of.end() ? to : lane(cause->second)) + "->>" + to + ": " + what + "\n";
  }
  return text;
}

}  // namespace quadrille::replay
