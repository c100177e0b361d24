#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <string>
#include <vector>

namespace quadrille::contract {

/// Adds declarations to the copy of a file. Findings about them point at the rpc `origin`.
class FileEditor {
 public:
  FileEditor(const google::protobuf::MethodDescriptor& origin, google::protobuf::FileDescriptorProto& file)
      : origin_(origin), copy_(file) {}

  static std::string type_of(const google::protobuf::Descriptor& message) {
    return "." + std::string(message.full_name());
  }
  [[nodiscard]] std::string own_type(const std::string& name) const {
    return (copy_.package().empty() ? "." : "." + copy_.package() + ".") + name;
  }

  /// A field without a type is a string.
  static google::protobuf::FieldDescriptorProto& add_field(google::protobuf::DescriptorProto& message,
                                                           const std::string& name, const std::string& type = {}) {
    using google::protobuf::FieldDescriptorProto;
    auto& field = *message.add_field();
    field.set_name(name);
    field.set_number(message.field_size());
    field.set_label(FieldDescriptorProto::LABEL_OPTIONAL);
    field.set_type(type.empty() ? FieldDescriptorProto::TYPE_STRING : FieldDescriptorProto::TYPE_MESSAGE);
    if (!type.empty()) field.set_type_name(type);
    return field;
  }

  /// The copy has the number and the options of the original, and is in no oneof.
  static google::protobuf::FieldDescriptorProto& copy_field(const google::protobuf::FieldDescriptor& original,
                                                            google::protobuf::DescriptorProto& message) {
    auto& field = *message.add_field();
    original.CopyTo(&field);
    field.clear_oneof_index();
    field.clear_proto3_optional();
    return field;
  }

  /// Adds underscores while another declaration has the name.
  google::protobuf::DescriptorProto& add_message(std::string name) {
    const auto has_name = [&](const auto& other) { return other.name() == name; };
    while (origin_.file()->pool()->FindFileContainingSymbol(own_type(name).substr(1)) != nullptr ||
           std::any_of(copy_.message_type().begin(), copy_.message_type().end(), has_name))
      name += '_';
    locate({google::protobuf::FileDescriptorProto::kMessageTypeFieldNumber, copy_.message_type_size()});
    auto& message = *copy_.add_message_type();
    message.set_name(name);
    return message;
  }

  [[nodiscard]] google::protobuf::MethodDescriptorProto& rpc() {
    return *copy_.mutable_service(origin_.service()->index())->mutable_method(origin_.index());
  }

  /// Adds it to the service of `origin`.
  google::protobuf::MethodDescriptorProto& add_rpc(const std::string& name, const std::string& input,
                                                   const std::string& output) {
    auto& service = *copy_.mutable_service(origin_.service()->index());
    locate({google::protobuf::FileDescriptorProto::kServiceFieldNumber, origin_.service()->index(),
            google::protobuf::ServiceDescriptorProto::kMethodFieldNumber, service.method_size()});
    auto& added = *service.add_method();
    added.set_name(name);
    added.set_input_type(input);
    added.set_output_type(output);
    return added;
  }

 private:
  void locate(const std::vector<int>& path) {
    google::protobuf::SourceLocation source;
    if (!origin_.GetSourceLocation(&source)) return;
    auto& location = *copy_.mutable_source_code_info()->add_location();
    for (const int index : path) location.add_path(index);
    for (const int number : {source.start_line, source.start_column, source.end_line, source.end_column})
      location.add_span(number);
  }

  const google::protobuf::MethodDescriptor& origin_;
  google::protobuf::FileDescriptorProto& copy_;
};

}  // namespace quadrille::contract
