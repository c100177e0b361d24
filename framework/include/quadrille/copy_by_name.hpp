#pragma once

#include "quadrille/error.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <functional>
#include <string>

/// @cond
namespace quadrille::detail {

inline bool same_type(const google::protobuf::FieldDescriptor& one, const google::protobuf::FieldDescriptor& other) {
  if (one.is_map() && other.is_map())
    return same_type(*one.message_type()->field(0), *other.message_type()->field(0)) &&
           same_type(*one.message_type()->field(1), *other.message_type()->field(1));
  return one.type() == other.type() && one.is_repeated() == other.is_repeated() &&
         one.message_type() == other.message_type() && one.enum_type() == other.enum_type();
}

/// The event that a trigger or an outcome holds, if it holds exactly one. Otherwise the message itself.
inline const google::protobuf::Message& unwrapped(const google::protobuf::Message& message) {
  const auto& type = *message.GetDescriptor();
  const google::protobuf::FieldDescriptor* set = nullptr;
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->message_type() == nullptr || type.field(i)->is_repeated()) return message;
    if (!message.GetReflection()->HasField(message, type.field(i))) continue;
    if (set != nullptr) return message;
    set = type.field(i);
  }
  return set == nullptr ? message : message.GetReflection()->GetMessage(message, set);
}

using SkipsField = std::function<bool(const google::protobuf::FieldDescriptor& source,
                                      const google::protobuf::FieldDescriptor& target)>;

/// Copies on the wire, with new field numbers, which treats every type of field alike.
inline void copy_by_name(const google::protobuf::Message& source, google::protobuf::Message& target,
                         const SkipsField& skips = {}) {
  using google::protobuf::internal::WireFormatLite;
  const auto& origin = *source.GetDescriptor();
  const auto& type = *target.GetDescriptor();
  for (int i = 0; i < origin.field_count(); ++i) {
    const auto* field = type.FindFieldByName(origin.field(i)->name());
    if (field == nullptr || (skips && skips(*origin.field(i), *field))) continue;
    if (!same_type(*origin.field(i), *field))
      throw Error(Disposition::park,
                  "cannot copy " + std::string(origin.field(i)->full_name()) + " to " +
                      std::string(field->full_name()) + ": give both fields the same type, or different names",
                  ReasonClass::contract);
    target.GetReflection()->ClearField(&target, field);
  }
  const auto bytes = source.SerializePartialAsString();
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  std::string copied;
  while (const auto tag = input.ReadTag()) {
    const auto begin = input.CurrentPosition();
    if (!WireFormatLite::SkipField(&input, tag)) break;
    const auto* known = origin.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    const auto* field = known == nullptr ? nullptr : type.FindFieldByName(known->name());
    if (field == nullptr || (skips && skips(*known, *field))) continue;
    std::uint8_t varint[5];
    copied.append(varint, google::protobuf::io::CodedOutputStream::WriteVarint32ToArray(
                              WireFormatLite::MakeTag(field->number(), WireFormatLite::GetTagWireType(tag)), varint));
    copied.append(bytes, begin, input.CurrentPosition() - begin);
  }
  if (!target.MergeFromString(copied))
    throw Error(Disposition::park,
                "cannot copy the fields of " + std::string(origin.full_name()) +
                    ": a string is not UTF-8, or a required field is missing",
                ReasonClass::contract);
}

inline void copy_with_member(const google::protobuf::Message& source, google::protobuf::Message& target,
                             const SkipsField& skips = {}) {
  if (const auto& event = unwrapped(source); &event != &source) copy_by_name(event, target, skips);
  copy_by_name(source, target, skips);
}

}  // namespace quadrille::detail
/// @endcond
