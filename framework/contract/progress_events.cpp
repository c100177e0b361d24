#include "contract/progress_events.hpp"

#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/orchestration.hpp"
#include "quadrille/v1/orchestration.pb.h"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <optional>
#include <set>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::DescriptorProto;
using google::protobuf::FieldDescriptorProto;
using google::protobuf::FileDescriptor;
using google::protobuf::FileDescriptorProto;
using google::protobuf::MethodDescriptor;
using google::protobuf::ServiceDescriptor;

/// An orchestrator that leaves its progress events to the framework.
struct Unwritten {
  const MethodDescriptor* start;
  v1::Saga saga;
};

/// Steps and their compensations have options, so the start is the rpc that no option mentions.
const MethodDescriptor* start_rpc(const ServiceDescriptor& service) {
  for (int m = 0; m < service.method_count(); ++m)
    if (const auto& rpc = *service.method(m);
        !rpc.options().HasExtension(v1::step) && step_option(rpc).kind() == v1::STEP_KIND_UNSPECIFIED)
      return &rpc;
  return nullptr;
}

bool holds_progress_events(const Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i)
    if (const auto* type = message.field(i)->message_type();
        type != nullptr && field_of_type(*type, std::string(v1::SagaMove::descriptor()->full_name())) != nullptr)
      return true;
  return false;
}

std::optional<Unwritten> unwritten(const ServiceDescriptor& service) {
  if (!is_short_form(*service.file()) || !service.options().HasExtension(v1::orchestration) ||
      service.FindMethodByName(time_out_step) != nullptr || service.FindMethodByName(continue_step) != nullptr)
    return std::nullopt;
  const auto* start = start_rpc(service);
  if (start == nullptr || holds_progress_events(*start->output_type())) return std::nullopt;
  const auto& sagas = service.file()->options().GetRepeatedExtension(v1::saga);
  for (const auto& saga : sagas)
    if (sagas.size() == 1 || saga.name() == participant_option(service).name()) return Unwritten{start, saga};
  return std::nullopt;
}

bool lacks_progress_events(const FileDescriptor& file, std::set<const FileDescriptor*>& seen) {
  if (!seen.insert(&file).second) return false;
  for (int i = 0; i < file.service_count(); ++i)
    if (unwritten(*file.service(i))) return true;
  for (int i = 0; i < file.dependency_count(); ++i)
    if (lacks_progress_events(*file.dependency(i), seen)) return true;
  return false;
}

class ProgressWriter {
 public:
  ProgressWriter(const Unwritten& lack, FileDescriptorProto& file)
      : service_(*lack.start->service()), start_(*lack.start), saga_(lack.saga), file_(file) {}

  void write() {
    const std::string moves(v1::SagaMove::descriptor()->file()->name());
    if (std::find(file_.dependency().begin(), file_.dependency().end(), moves) == file_.dependency().end())
      file_.add_dependency(moves);
    auto& progress = add_message(prefix_ + "Progress");
    add_field(progress, "started", event("Started", saga_.started_by(), v1::SagaRole::START));
    const auto moved = event("Moved", {}, v1::SagaRole::ROLE_UNSPECIFIED);
    add_field(progress, "moved", moved);
    add_field(progress, "completed", event("Completed", saga_.completed_by(), v1::SagaRole::END_DONE));
    add_field(progress, "cancelled", event("Cancelled", saga_.cancelled_by(), v1::SagaRole::END_UNDONE));
    std::set<const Descriptor*> commands;
    for (int m = 0; m < service_.method_count(); ++m)
      if (const auto& rpc = *service_.method(m); &rpc != &start_ && commands.insert(rpc.input_type()).second)
        add_field(progress, "send_" + snake_case(std::string(rpc.name())), type_of(*rpc.input_type()));
    const auto output = own_type(progress.name());
    file_.mutable_service(service_.index())->mutable_method(start_.index())->set_output_type(output);
    add_rpc(time_out_step, type_of(*v1::Timer::descriptor()), output);
    add_rpc(continue_step, moved, output);
  }

 private:
  static std::string type_of(const Descriptor& message) { return "." + std::string(message.full_name()); }
  [[nodiscard]] std::string own_type(const std::string& name) const {
    return (file_.package().empty() ? "." : "." + file_.package() + ".") + name;
  }

  /// A field without a type is a string.
  static void add_field(DescriptorProto& message, const std::string& name, const std::string& type = {}) {
    auto& field = *message.add_field();
    field.set_name(name);
    field.set_number(message.field_size());
    field.set_label(FieldDescriptorProto::LABEL_OPTIONAL);
    field.set_type(type.empty() ? FieldDescriptorProto::TYPE_STRING : FieldDescriptorProto::TYPE_MESSAGE);
    if (!type.empty()) field.set_type_name(type);
  }

  /// Findings about what is added point at the start rpc.
  void locate_at_start(const std::vector<int>& path) {
    google::protobuf::SourceLocation source;
    if (!start_.GetSourceLocation(&source)) return;
    auto& location = *file_.mutable_source_code_info()->add_location();
    for (const int index : path) location.add_path(index);
    for (const int number : {source.start_line, source.start_column, source.end_line, source.end_column})
      location.add_span(number);
  }

  /// Adds underscores while another declaration has the name.
  DescriptorProto& add_message(std::string name) {
    while (service_.file()->pool()->FindFileContainingSymbol(own_type(name).substr(1)) != nullptr) name += '_';
    locate_at_start({FileDescriptorProto::kMessageTypeFieldNumber, file_.message_type_size()});
    auto& message = *file_.add_message_type();
    message.set_name(name);
    return message;
  }

  /// A step can only take a message that is declared, so an author may declare the event without fields.
  std::string event(const std::string& ending, const google::protobuf::RepeatedPtrField<std::string>& named,
                    v1::SagaRole::Role role) {
    const auto name = named.empty() ? prefix_ + ending : named[0];
    const auto* declared = service_.file()->FindMessageTypeByName(name);
    auto& message = declared == nullptr ? add_message(name) : *file_.mutable_message_type(declared->index());
    if (message.field_size() == 0) {
      add_field(message, saga_.key());
      add_field(message, "move", type_of(*v1::SagaMove::descriptor()));
      add_field(message, "data", type_of(*start_.output_type()));
    }
    if (named.empty() && role != v1::SagaRole::ROLE_UNSPECIFIED) {
      auto& played = *message.mutable_options()->MutableExtension(v1::event)->add_role();
      played.set_saga(saga_.name());
      played.set_role(role);
    }
    return own_type(message.name());
  }

  void add_rpc(const std::string& name, const std::string& input, const std::string& output) {
    auto& service = *file_.mutable_service(service_.index());
    locate_at_start({FileDescriptorProto::kServiceFieldNumber, service_.index(),
                     google::protobuf::ServiceDescriptorProto::kMethodFieldNumber, service.method_size()});
    auto& rpc = *service.add_method();
    rpc.set_name(name);
    rpc.set_input_type(input);
    rpc.set_output_type(output);
  }

  const ServiceDescriptor& service_;
  const MethodDescriptor& start_;
  const v1::Saga saga_;
  FileDescriptorProto& file_;
  const std::string prefix_ = camel_case(std::string(participant_option(service_).name()));
};

}  // namespace

WithProgressEvents::WithProgressEvents(const std::vector<const FileDescriptor*>& files) : files_(files) {
  std::set<const FileDescriptor*> seen;
  if (std::ranges::none_of(files, [&](const auto* file) { return lacks_progress_events(*file, seen); })) return;
  for (auto& file : files_) file = copy(*file);
  // The reader then reports what the originals lack, with file and line.
  if (std::ranges::count(files_, nullptr) > 0) files_ = files;
}

const FileDescriptor* WithProgressEvents::copy(const FileDescriptor& file) {
  if (const auto* known = pool_.FindFileByName(file.name())) return known;
  for (int i = 0; i < file.dependency_count(); ++i)
    if (copy(*file.dependency(i)) == nullptr) return nullptr;
  FileDescriptorProto proto;
  file.CopyTo(&proto);
  file.CopySourceCodeInfoTo(&proto);
  for (int i = 0; i < file.service_count(); ++i)
    if (const auto lack = unwritten(*file.service(i))) {
      copy(*v1::SagaMove::descriptor()->file());
      ProgressWriter(*lack, proto).write();
    }
  return pool_.BuildFile(proto);
}

}  // namespace quadrille::contract
