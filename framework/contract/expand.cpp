#include "contract/expand.hpp"

#include "contract/declared.hpp"
#include "contract/loops.hpp"
#include "contract/open_events.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FileDescriptor;
using google::protobuf::FileDescriptorProto;
using google::protobuf::ServiceDescriptor;

/// The full name of the top-level message or enum that holds a type.
template <class Type>
std::string outermost(const Type& type) {
  return type.containing_type() == nullptr ? std::string(type.full_name()) : outermost(*type.containing_type());
}

std::set<std::string> used_types(const Descriptor& message) {
  std::set<std::string> names;
  for (int i = 0; i < message.field_count(); ++i) {
    if (const auto* type = message.field(i)->message_type()) names.insert(outermost(*type));
    if (const auto* type = message.field(i)->enum_type()) names.insert(outermost(*type));
  }
  for (int i = 0; i < message.nested_type_count(); ++i) names.merge(used_types(*message.nested_type(i)));
  return names;
}

std::set<std::string> used_types(const ServiceDescriptor& service) {
  std::set<std::string> names;
  for (int m = 0; m < service.method_count(); ++m)
    names.insert({outermost(*service.method(m)->input_type()), outermost(*service.method(m)->output_type())});
  return names;
}

std::string piece_name(const FileDescriptor& file, const std::string& piece) {
  const auto name = std::string(file.name());
  return name.substr(0, name.rfind(".proto")) + "/" + piece + ".proto";
}

std::string steps_piece(const ServiceDescriptor& service) {
  return piece_name(*service.file(), std::string(participant_option(service).name()));
}

void write_defaults(const Descriptor& message, google::protobuf::DescriptorProto& proto) {
  if (is_event(message)) *proto.mutable_options()->MutableExtension(v1::event) = event_option(message);
  if (const auto trigger = trigger_option(message)) *proto.mutable_options()->MutableExtension(v1::trigger) = *trigger;
  for (int i = 0; i < message.field_count(); ++i)
    if (const auto option = field_option(*message.field(i)); option.ByteSizeLong() > 0)
      *proto.mutable_field(i)->mutable_options()->MutableExtension(v1::field) = option;
}

void write_defaults(const ServiceDescriptor& service, FileDescriptorProto& file) {
  auto& proto = *file.mutable_service(0);
  proto.set_name(long_name(service));
  proto.mutable_options()->ClearExtension(v1::service_participant);
  proto.mutable_options()->ClearExtension(v1::service_stream);
  const auto open = implied_open_events(*service.file());
  auto inner = inner_loops(*service.file());
  for (int m = 0; m < service.method_count(); ++m) {
    auto option = step_option(*service.method(m));
    const auto name = participant_option(service).name() + "." + proto.method(m).name();
    for (const auto& [step, event] : open)
      if (step == name) option.add_leaves_open(event);
    for (const auto& loop : inner[name])
      if (const auto& resets = option.bound().resets(); std::find(resets.begin(), resets.end(), loop) == resets.end())
        option.mutable_bound()->add_resets(loop);
    if (option.ByteSizeLong() > 0) *proto.mutable_method(m)->mutable_options()->MutableExtension(v1::step) = option;
  }
  *file.mutable_options()->MutableExtension(v1::participant) = participant_option(service);
  for (const auto& saga : saga_options(service)) *file.mutable_options()->AddExtension(v1::saga) = saga;
  if (service.index() > 0) return;
  for (const auto& stream : service.file()->options().GetRepeatedExtension(v1::broker_stream))
    *file.mutable_options()->AddExtension(v1::broker_stream) = stream;
}

class Expander {
 public:
  void add(const FileDescriptor& file) {
    if (!added_.insert(&file).second) return;
    for (int i = 0; i < file.dependency_count(); ++i) add(*file.dependency(i));
    FileDescriptorProto whole;
    file.CopyTo(&whole);
    file.CopySourceCodeInfoTo(&whole);
    if (is_short_form(file)) return split(file, whole);
    auto& copy = files_[whole.name()] = whole;
    if (!drop_short_imports(file, copy)) return;
    for (int i = 0; i < file.message_type_count(); ++i) import(copy, used_types(*file.message_type(i)));
    for (int i = 0; i < file.service_count(); ++i) import(copy, used_types(*file.service(i)));
    changed_.insert(copy.name());
  }

  void build(google::protobuf::DescriptorPool& pool, std::vector<const FileDescriptor*>& changed) {
    for (const auto& [name, file] : files_) build(name, pool, changed);
  }

 private:
  void build(const std::string& name, google::protobuf::DescriptorPool& pool,
             std::vector<const FileDescriptor*>& changed) {
    if (pool.FindFileByName(name) != nullptr) return;
    if (!begun_.insert(name).second)
      throw std::runtime_error(name + " would import itself, because events of two participants contain each other; " +
                               "move the shared fields into a message that is not an event");
    for (const auto& imported : files_.at(name).dependency()) build(imported, pool, changed);
    const auto* built = pool.BuildFile(files_.at(name));
    if (built == nullptr)
      throw std::runtime_error(name + " would be invalid; check that no other declaration has the name of its service");
    if (changed_.contains(name)) changed.push_back(built);
  }

  static bool drop_short_imports(const FileDescriptor& file, FileDescriptorProto& copy) {
    std::vector<std::string> kept;
    for (int i = 0; i < file.dependency_count(); ++i)
      if (!is_short_form(*file.dependency(i))) kept.emplace_back(file.dependency(i)->name());
    if (std::ssize(kept) == file.dependency_count()) return false;
    copy.clear_dependency();
    copy.clear_public_dependency();
    for (const auto& name : kept) copy.add_dependency(name);
    for (int i = 0; i < file.public_dependency_count(); ++i)
      if (const auto at = std::ranges::find(kept, std::string(file.public_dependency(i)->name())); at != kept.end())
        copy.add_public_dependency(static_cast<int>(at - kept.begin()));
    return true;
  }

  void import(FileDescriptorProto& file, const std::set<std::string>& types) const {
    for (const auto& type : types)
      if (const auto home = homes_.find(type);
          home != homes_.end() && home->second != file.name() &&
          std::find(file.dependency().begin(), file.dependency().end(), home->second) == file.dependency().end())
        file.add_dependency(home->second);
  }

  /// Puts these types of `file`, and all that they use, into the piece `home`, unless they are in a piece already.
  void place(const FileDescriptor& file, const std::set<std::string>& types, const std::string& home) {
    for (const auto& name : types) {
      const auto* message = file.pool()->FindMessageTypeByName(name);
      const auto* origin = message != nullptr ? message->file() : file.pool()->FindEnumTypeByName(name)->file();
      if (origin == &file && homes_.emplace(name, home).second && message != nullptr)
        place(file, used_types(*message), home);
    }
  }

  /// A steps file imports only the steps files that were placed before it, so they form no cycle.
  void place_all(const FileDescriptor& file) {
    std::set<std::string> in_events;
    std::set<std::string> all;
    for (int i = 0; i < file.enum_type_count(); ++i) all.emplace(file.enum_type(i)->full_name());
    for (int i = 0; i < file.message_type_count(); ++i) {
      const auto& message = *file.message_type(i);
      all.emplace(message.full_name());
      if (!is_event(message)) continue;
      homes_.emplace(message.full_name(), piece_name(file, std::string(stream_option(message).context()) + "_events"));
      in_events.merge(used_types(message));
    }
    place(file, in_events, piece_name(file, "shared_types"));
    for (const bool orchestrators : {false, true})
      for (int i = 0; i < file.service_count(); ++i)
        if (const auto& service = *file.service(i); service.options().HasExtension(v1::orchestration) == orchestrators)
          place(file, used_types(service), steps_piece(service));
    place(file, all, piece_name(file, "other_types"));
  }

  FileDescriptorProto& piece(const FileDescriptor& file, const FileDescriptorProto& whole, const std::string& name) {
    auto& piece = files_[name];
    if (!changed_.insert(name).second) return piece;
    piece.set_name(name);
    if (whole.has_package()) piece.set_package(whole.package());
    if (whole.has_syntax()) piece.set_syntax(whole.syntax());
    *piece.mutable_dependency() = whole.dependency();
    drop_short_imports(file, piece);
    *piece.mutable_options() = whole.options();
    piece.mutable_options()->ClearExtension(v1::saga);
    piece.mutable_options()->ClearExtension(v1::broker_stream);
    return piece;
  }

  /// Copies the comments of a declaration that has moved from position `from` to position `to`.
  static void move_comments(const FileDescriptorProto& whole, int kind, int from, FileDescriptorProto& piece, int to) {
    for (const auto& location : whole.source_code_info().location()) {
      if (location.path_size() < 2 || location.path(0) != kind || location.path(1) != from) continue;
      auto& copy = *piece.mutable_source_code_info()->add_location() = location;
      copy.set_path(1, to);
    }
  }

  void split(const FileDescriptor& file, const FileDescriptorProto& whole) {
    place_all(file);
    for (int i = 0; i < file.enum_type_count(); ++i) {
      auto& home = piece(file, whole, homes_.at(std::string(file.enum_type(i)->full_name())));
      move_comments(whole, FileDescriptorProto::kEnumTypeFieldNumber, i, home, home.enum_type_size());
      *home.add_enum_type() = whole.enum_type(i);
    }
    std::map<std::string, std::vector<std::string>> events;  // by their context
    for (int i = 0; i < file.message_type_count(); ++i) {
      const auto& message = *file.message_type(i);
      auto& home = piece(file, whole, homes_.at(std::string(message.full_name())));
      move_comments(whole, FileDescriptorProto::kMessageTypeFieldNumber, i, home, home.message_type_size());
      write_defaults(message, *home.add_message_type() = whole.message_type(i));
      if (is_event(message)) {
        const auto& stream = *home.mutable_options()->MutableExtension(v1::stream) = stream_option(message);
        events[stream.context()].emplace_back(message.full_name());
      }
      import(home, used_types(message));
    }
    for (int i = 0; i < file.service_count(); ++i) {
      auto& home = piece(file, whole, steps_piece(*file.service(i)));
      move_comments(whole, FileDescriptorProto::kServiceFieldNumber, i, home, 0);
      *home.add_service() = whole.service(i);
      write_defaults(*file.service(i), home);
      import(home, used_types(*file.service(i)));
      // The events file can also hold events that no step emits any more.
      for (const auto& event : events[participant_option(*file.service(i)).name()]) import(home, {event});
    }
  }

  std::set<const FileDescriptor*> added_;
  std::map<std::string, FileDescriptorProto> files_;
  std::map<std::string, std::string> homes_;  ///< by top-level type of a short file: the piece that declares it
  std::set<std::string> changed_;
  std::set<std::string> begun_;
};

}  // namespace

Expansion::Expansion(const std::vector<const FileDescriptor*>& files) {
  Expander expander;
  for (const auto* file : files) expander.add(*file);
  expander.build(pool_, changed_);
}

const FileDescriptor& Expansion::steps_file(const ServiceDescriptor& service) const {
  return *pool_.FindFileByName(is_short_form(*service.file()) ? steps_piece(service)
                                                              : std::string(service.file()->name()));
}

}  // namespace quadrille::contract
