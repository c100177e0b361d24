#include "contract/origin.hpp"

#include <algorithm>
#include <string_view>

namespace quadrille::contract {
namespace {

/// Of evt.<lane>.<context>.<aggregate>.<Event>.
struct Owner {
  explicit Owner(std::string_view subject) {
    for (auto* token : {&context, &context, &context, &aggregate}) {
      const auto end = std::min(subject.find('.'), subject.size());
      *token = subject.substr(0, end);
      subject.remove_prefix(std::min(end + 1, subject.size()));
    }
  }
  std::string_view context;
  std::string_view aggregate;
};

}  // namespace

std::optional<std::string> wrong_origin(const Model& model, const Event& event) {
  const auto& category = event.stream.category;
  const Owner owner(event.subject);
  const auto is_owned = [&](const EventType& type) {
    if (!type.subject.empty() && category == owner.context && category.starts_with(type.import_context("")))
      return true;
    return type.context == owner.context && type.aggregate == category;
  };
  const auto* type = model.find_event(event.type);
  bool own = type != nullptr && is_owned(*type);
  if (type == nullptr) {  // then of whom the stream is has to do
    const auto is_of_stream = [&](const auto& known) { return known.second.aggregate == category; };
    own = std::ranges::none_of(model.events, is_of_stream) ||
          std::ranges::any_of(model.events, [&](const auto& known) { return is_owned(known.second); });
  }
  // All participants say in one context what is stuck, each by subjects and in streams of its own.
  if (category == "supervision")
    own = own && owner.context == category && owner.aggregate == event.source &&
          event.stream.key.starts_with(event.source + "-");
  if (own) return std::nullopt;
  return "event " + event.type + " of stream " + event.stream.text() + " arrived on " + event.subject +
         ": publishers on that subject do not own this event";
}

}  // namespace quadrille::contract
