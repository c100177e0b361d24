#include "contract/unsupported.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>

namespace quadrille::contract {
namespace {

using google::protobuf::FileDescriptorProto;

Location location_at(const FileDescriptorProto& file, const std::vector<int>& path) {
  for (const auto& source : file.source_code_info().location())
    if (source.span_size() >= 2 && std::ranges::equal(source.path(), path))
      return {file.name(), source.span(0) + 1, source.span(1) + 1};
  return {file.name()};
}

/// Reads FileDescriptorProto.edition as an unknown field, because Protobuf 3.21 does not know it.
std::string edition_name(const FileDescriptorProto& file) {
  constexpr int edition_field = 14;
  google::protobuf::UnknownFieldSet unknown;
  static_cast<void>(unknown.ParseFromString(file.SerializeAsString()));
  for (int i = 0; i < unknown.field_count(); ++i) {
    const auto& field = unknown.field(i);
    if (field.number() != edition_field || field.type() != google::protobuf::UnknownField::TYPE_VARINT) continue;
    if (field.varint() == 1000) return "2023";
    if (field.varint() == 1001) return "2024";
  }
  return "2023 or later";
}

std::vector<int> child_path(std::vector<int> path, int field, int index) {
  path.push_back(field);
  path.push_back(index);
  return path;
}

/// `Scope` is a file or a message: both can declare extensions.
template <class Scope>
std::optional<Fault> option_clash(const FileDescriptorProto& file, const Scope& scope, const std::vector<int>& path) {
  const auto& options = *v1::Event::descriptor()->file();
  for (int i = 0; i < scope.extension_size(); ++i)
    for (int k = 0; k < options.extension_count(); ++k) {
      const auto& theirs = scope.extension(i);
      const auto& ours = *options.extension(k);
      if (theirs.number() != ours.number() || !theirs.extendee().ends_with(ours.containing_type()->full_name()))
        continue;
      return Fault{location_at(file, child_path(path, Scope::kExtensionFieldNumber, i)),
                   "option number " + std::to_string(ours.number()) + " is used both by " + theirs.name() + " in " +
                       std::string(file.name()) + " and by " + std::string(ours.full_name()) + " in " +
                       std::string(options.name()),
                   "give " + theirs.name() + " a number outside 50710 to 50759"};
    }
  const auto search = [&](const auto& messages, int field) -> std::optional<Fault> {
    for (int i = 0; i < messages.size(); ++i)
      if (auto fault = option_clash(file, messages[i], child_path(path, field, i))) return fault;
    return std::nullopt;
  };
  if constexpr (std::is_same_v<Scope, FileDescriptorProto>)
    return search(scope.message_type(), Scope::kMessageTypeFieldNumber);
  else
    return search(scope.nested_type(), Scope::kNestedTypeFieldNumber);
}

}  // namespace

Fault edition_fault(const Location& location, const std::string& edition) {
  return {
      location, "Protobuf edition " + edition + " is not supported",
      "write syntax = \"proto3\"; instead of the edition in each file, and mark fields that need presence as optional"};
}

std::optional<Fault> unsupported(const FileDescriptorProto& file) {
  if (file.syntax() == "editions") return edition_fault({file.name()}, edition_name(file));
  if (file.package() == v1::Event::descriptor()->file()->package()) return std::nullopt;
  return option_clash(file, file, {});
}

bool parse_without_options(const std::string& bytes, google::protobuf::Message& message) {
  const google::protobuf::DescriptorPool no_extensions;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  input.SetExtensionRegistry(&no_extensions, google::protobuf::MessageFactory::generated_factory());
  return message.ParseFromCodedStream(&input);
}

}  // namespace quadrille::contract
