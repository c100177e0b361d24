#pragma once

#include <cstddef>
#include <string_view>

/// @cond
namespace quadrille {

/// A string literal as a template argument.
template <std::size_t size>
struct FieldName {
  // NOLINTNEXTLINE(google-explicit-constructor,modernize-avoid-c-arrays): only a literal converts to a name
  constexpr FieldName(const char (&name)[size]) {
    for (std::size_t i = 0; i < size; ++i) text[i] = name[i];
  }
  char text[size]{};  // NOLINT(modernize-avoid-c-arrays): a compiler prints this as text in its errors
};

/// A generated header adds two functions to this namespace for each message of its contract:
///
///     fields_of(FieldsOf<Message>)            the names that it provides as a source, each between spaces
///     check_fields(FieldsOf<Message>, Given)  a QUADRILLE_NEEDS_SOURCE for each field that it needs as a target
namespace detail {

template <class Message>
struct FieldsOf {};

constexpr bool is_listed(std::string_view names, std::string_view name) {
  for (auto at = names.find(name); at != std::string_view::npos; at = names.find(name, at + 1))
    if (names[at - 1] == ' ' && names[at + name.size()] == ' ') return true;
  return false;
}

/// The fields of a message that no contract declares are not known before the run.
template <class Source>
constexpr bool may_provide(std::string_view name) {
  if constexpr (requires { fields_of(FieldsOf<Source>()); })
    return is_listed(fields_of(FieldsOf<Source>()), name);
  else
    return true;
}

template <class... Sources>
struct Copy {
  static constexpr bool provides([[maybe_unused]] std::string_view name) { return (may_provide<Sources>(name) || ...); }
};

template <class Copied, FieldName... set_by_code>
struct GivenFields {
  static constexpr bool has(std::string_view name) {
    return Copied::provides(name) || ((name == std::string_view(set_by_code.text)) || ...);
  }
};

template <class Target, class Copied, FieldName... set_by_code>
constexpr void require_sources() {
  using Given = GivenFields<Copied, set_by_code...>;
  if constexpr (requires { check_fields(FieldsOf<Target>(), Given()); }) check_fields(FieldsOf<Target>(), Given());
}

}  // namespace detail
}  // namespace quadrille

#define QUADRILLE_NEEDS_SOURCE(message, field)                                     \
  static_assert(Given::has(field), "no source has the field " field " of " message \
                                   "; give it the name that it "                   \
                                   "has in a source, or write <" message ", \"" field "\"> and set it afterwards");
/// @endcond
