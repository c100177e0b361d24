#include "checker/well_known_files.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/source_context.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

namespace quadrille::checker {

const google::protobuf::FileDescriptor* well_known_file(const std::string& name) {
  namespace pb = google::protobuf;
  // Naming one type of each file also keeps that file in a program that links Protobuf statically.
  for (const auto* type :
       {pb::Any::descriptor(), pb::Api::descriptor(), pb::BoolValue::descriptor(), pb::Duration::descriptor(),
        pb::Empty::descriptor(), pb::FieldMask::descriptor(), pb::FileDescriptorProto::descriptor(),
        pb::SourceContext::descriptor(), pb::Struct::descriptor(), pb::Timestamp::descriptor(), pb::Type::descriptor()})
    if (type->file()->name() == name) return type->file();
  return name.starts_with("google/protobuf/") ? pb::DescriptorPool::generated_pool()->FindFileByName(name) : nullptr;
}

}  // namespace quadrille::checker
