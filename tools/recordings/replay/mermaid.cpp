#include "recordings/replay/mermaid.hpp"

#include "core/short_name.hpp"
#include "core/time_text.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>

namespace quadrille::replay {
namespace {

std::string escaped(const std::string& text) {
  std::string safe;
  for (const char c : text) switch (c) {
      case '&':
        safe += "&amp;";
        break;
      case '<':
        safe += "&lt;";
        break;
      case '>':
        safe += "&gt;";
        break;
      case '"':
        safe += "&quot;";
        break;
      default:
        safe += c;
    }
  return safe;
}

/// A name in a diagram. Whoever may publish chose it: signs with a meaning there, or the end of the line, would draw.
std::string name_in_diagram(const std::string& text) {
  std::string safe;
  for (const char c : text)
    safe += std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.' ? c : '?';
  return safe;
}

std::string cell(const std::optional<std::chrono::microseconds>& span) {
  return "<td>" + (span ? span_text(*span) : "");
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

std::string as_html(const std::string& title, const std::vector<Entry>& entries,
                    const std::vector<nlohmann::ordered_json>& contents) {
  std::string text =
      "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>" + escaped(title) +
      "</title>\n<style>body{font:14px sans-serif}table{border-collapse:collapse}"
      "td,th{text-align:left;padding:2px 10px;vertical-align:top;border-bottom:1px solid #ddd;white-space:nowrap}"
      "pre{margin:0}</style>\n<h1>" +
      escaped(title) +
      "</h1>\n<table><tr><th>time (UTC)<th>since start<th>participant<th>event<th>stream<th>published after"
      "<th>handled after<th>cause<th>content</tr>\n";
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& event = entries[i].event;
    text += "<tr id=\"" + escaped(event.id) + "\"><td>" + to_rfc3339(event.recorded_at) + "<td>" +
            span_text(entries[i].since_start) + "<td>" + escaped(event.source) + "<td>" +
            escaped(short_name(event.type)) + "<td>" + escaped(event.stream.text()) + "@" +
            std::to_string(event.version) + cell(entries[i].published) + cell(entries[i].handled) + "<td>" +
            escaped(entries[i].cause) + (trouble_text(entries[i]).empty() ? "" : "<br>" + trouble_text(entries[i]));
    if (i < contents.size()) text += "<td><pre>" + escaped(contents[i].dump(1)) + "</pre>";
    text += "</tr>\n";
  }
  return text + "</table></html>\n";
}

}  // namespace quadrille::replay
