#include "core/scope.hpp"

#include "core/percent_encoding.hpp"
#include "core/sha256.hpp"
#include "core/trace_context.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace quadrille {
namespace {

constexpr std::string_view scope_entry = "quadrille=";
constexpr std::size_t scope_hash_length = 12;
constexpr std::string_view marks_entry = "qdr-after=";
constexpr std::size_t mark_hash_length = 6;
constexpr std::string_view reason_entry = "qdr-reason=";
constexpr std::string_view hops_entry = "qdr-hops=";

bool is_own_entry(std::string_view entry) {
  return entry.starts_with(scope_entry) || entry.starts_with(marks_entry) || entry.starts_with(reason_entry) ||
         entry.starts_with(hops_entry);
}

std::string encoded_reason(const std::string& reason) { return percent_encode(reason, ",="); }

std::string_view next_part(std::string_view& text, char separator) {
  const auto part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

bool read_count(std::string_view text, std::uint32_t& count) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc{} && end == text.data() + text.size();
}

std::string segment_id(char kind, const std::string& name) { return kind + sha256(name).substr(0, scope_hash_length); }

}  // namespace

std::string Scope::Segment::text() const {
  return id + "." + std::to_string(value.number) + (is_item() ? "." + std::to_string(value.count) : "");
}

Scope Scope::of(std::string_view trace_context) {
  Scope scope;
  for (auto entries = split_trace_context(trace_context).tracestate; !entries.empty();) {
    auto entry = next_part(entries, ',');
    if (entry.starts_with(marks_entry)) scope.read_marks(entry.substr(marks_entry.size()));
    if (entry.starts_with(reason_entry))
      scope.operator_reason_ = to_text(percent_decode(entry.substr(reason_entry.size())));
    if (entry.starts_with(hops_entry)) scope.hop_discount_ = entry.substr(hops_entry.size());
    if (!entry.starts_with(scope_entry) || !scope.empty()) continue;
    for (entry.remove_prefix(scope_entry.size()); !entry.empty();) {
      auto text = next_part(entry, ':');
      if (text == "c" && !scope.empty()) scope.segments_.back().of_command = true;
      Segment segment{std::string(next_part(text, '.')), {}};
      auto& [number, count] = segment.value;
      if (segment.id.size() != scope_hash_length + 1 ||
          segment.id.find_first_not_of("0123456789abcdef", 1) != std::string::npos ||
          !read_count(next_part(text, '.'), number))
        continue;
      // An item is `i<id>.<number>.<count>`, and a loop is `r<id>.<rounds>`. A newer release may add other kinds.
      if (segment.is_item() ? read_count(text, count) && number <= count : segment.id.front() == 'r' && text.empty())
        scope.segments_.push_back(std::move(segment));
    }
  }
  return scope;
}

std::string Scope::into(const std::string& trace_context) const {
  constexpr std::size_t max_value_bytes = 256;  // W3C Trace Context
  auto [parent, entries] = split_trace_context(trace_context);
  const bool has_own_entry = !empty() || !marks_.empty() || !operator_reason_.empty() || !hop_discount_.empty();
  if (!has_own_entry && entries.empty()) return trace_context;
  std::string state;
  for (const auto& segment : segments_)
    state.append(state.empty() ? scope_entry : ":").append(segment.text()).append(segment.of_command ? ":c" : "");
  if (state.size() > scope_entry.size() + max_value_bytes)
    throw Error(Disposition::park, "too many loops and fan-outs are nested; at most 10 are supported",
                ReasonClass::contract);
  constexpr std::size_t max_marks_bytes = 230;  // both entries fit the 512 bytes of a tracestate
  std::string marks;
  for (const auto& [id, count] : marks_) marks.append(":").append(id).append(".").append(std::to_string(count));
  while (marks.size() > max_marks_bytes) marks.erase(0, marks.find(':', 1));
  if (!marks.empty()) state.append(",").append(marks_entry).append(marks, 1);
  if (!operator_reason_.empty()) state.append(",").append(reason_entry).append(encoded_reason(operator_reason_));
  if (!hop_discount_.empty()) state.append(",").append(hops_entry).append(hop_discount_);
  while (!entries.empty())
    if (const auto entry = next_part(entries, ','); !is_own_entry(entry)) state.append(",").append(entry);
  return join_trace_context(trace_id(trace_context).empty() ? next_traceparent("") : std::string(parent), state);
}

std::uint32_t Scope::rounds(const std::string& loop) const {
  const auto found = std::ranges::find(segments_, segment_id('r', loop), &Segment::id);
  return found == segments_.end() ? 0 : found->value.number;
}

std::uint32_t Scope::rounds() const {
  std::uint32_t count = 0;
  for (const auto& segment : segments_)
    if (!segment.is_item() && !segment.of_command) count = segment.value.number;
  return count;
}

void Scope::set_rounds(const std::string& loop, std::uint32_t count) {
  const auto id = segment_id('r', loop);
  auto found = std::ranges::find(segments_, id, &Segment::id);
  if (found == segments_.end()) found = segments_.insert(found, {id, {}});
  found->value.number = count;
  if (count == 0) segments_.erase(found);
}

void Scope::set_repetitions(const std::string& command, std::uint32_t count) {
  const auto name = "command " + command;
  set_rounds(name, count);
  for (const auto id = segment_id('r', name); auto& segment : segments_)
    if (segment.id == id) segment.of_command = true;
}

void Scope::add_repetition(const std::string& step) { set_repetitions(step, rounds("command " + step) + 1); }

void Scope::merge_rounds(const Scope& other) {
  for (const auto& [id, count] : other.marks_)
    if (count > mark(id)) set_mark(id, count);
  for (const auto& segment : other.segments_) {
    if (segment.is_item()) continue;
    if (const auto found = std::ranges::find(segments_, segment.id, &Segment::id); found == segments_.end())
      segments_.push_back(segment);
    else
      found->value.number = std::max(found->value.number, segment.value.number);
  }
}

bool Scope::has_later_round_than(const Scope& other) const {
  return std::ranges::any_of(segments_, [&](const Segment& own) {
    const auto found = std::ranges::find(other.segments_, own.id, &Segment::id);
    return !own.is_item() && (found == other.segments_.end() || found->value.number < own.value.number);
  });
}

std::string Scope::mark_id(const std::string& full_step_name) {
  return sha256(full_step_name).substr(0, mark_hash_length);
}

std::uint32_t Scope::mark(const std::string& id) const {
  const auto found = std::ranges::find(marks_, id, &Mark::id);
  return found == marks_.end() ? 0 : found->count;
}

void Scope::set_mark(const std::string& id, std::uint32_t count) {
  std::erase_if(marks_, [&](const Mark& other) { return other.id == id; });
  marks_.push_back({id, count});
}

void Scope::set_operator_reason(std::string reason) {
  constexpr std::size_t max_bytes = 240;  // W3C Trace Context allows 256 in an entry's value
  reason.resize(std::min(reason.size(), max_bytes));
  while (!reason.empty() && (encoded_reason(reason).size() > max_bytes || !is_text(reason))) reason.pop_back();
  operator_reason_ = std::move(reason);
}

void Scope::read_marks(std::string_view list) {
  while (!list.empty()) {
    auto text = next_part(list, ':');
    const std::string id(next_part(text, '.'));
    if (std::uint32_t count = 0; id.size() == mark_hash_length &&
                                 id.find_first_not_of("0123456789abcdef") == std::string::npos &&
                                 read_count(text, count))
      set_mark(id, count);
  }
}

bool Scope::is_within(const Scope& other) const {
  for (const auto& item : other.segments_) {
    if (!item.is_numbered_item()) continue;
    const auto own = std::ranges::find(segments_, item.id, &Segment::id);
    if (own == segments_.end() || own->value.number != item.value.number) return false;
  }
  return true;
}

bool Scope::excludes(const Scope& other) const {
  for (const auto& own : segments_)
    for (const auto& theirs : other.segments_) {
      const bool are_of_one_fan_out = own.is_numbered_item() && theirs.is_numbered_item() && own.id == theirs.id;
      if (are_of_one_fan_out && own.value.number != theirs.value.number) return true;
    }
  return false;
}

void Scope::enter_item(const std::string& fan_out, Item its_item) {
  segments_.push_back({segment_id('i', fan_out), its_item});
}

std::string Scope::leave_item() {
  const auto found = std::find_if(segments_.rbegin(), segments_.rend(), [](const auto& one) { return one.is_item(); });
  if (found == segments_.rend()) return {};
  auto id = found->id;
  segments_.erase(std::prev(found.base()), segments_.end());
  return id;
}

std::optional<Scope::Item> Scope::item() const {
  std::optional<Item> innermost;
  for (const auto& segment : segments_)
    if (segment.is_item()) innermost = segment.value;
  return innermost;
}

std::string Scope::item_text() const {
  std::string text;
  for (const auto& segment : segments_)
    if (segment.is_numbered_item()) text = segment.text();
  return text;
}

std::string Scope::key_suffix() const {
  std::vector<std::string> parts;
  for (const auto& segment : segments_)
    if (segment.value.number > 0) parts.push_back(":" + segment.text());
  std::ranges::sort(parts);  // after a join, their order depends on the order of arrival
  std::string suffix;
  for (const auto& part : parts) suffix += part;
  return suffix;
}

}  // namespace quadrille
