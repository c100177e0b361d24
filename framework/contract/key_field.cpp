#include "contract/key_field.hpp"

#include "contract/declared.hpp"

#include <google/protobuf/descriptor.h>

namespace quadrille::contract {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

bool can_be_key(const FieldDescriptor& field) {
  return field.type() == FieldDescriptor::TYPE_STRING && !field.is_repeated();
}

std::string lack_of_key(const Descriptor& command) {
  int keys = 0;
  bool usable = true;
  for (int i = 0; i < command.field_count(); ++i) {
    if (!field_option(*command.field(i)).key()) continue;
    ++keys;
    usable = usable && can_be_key(*command.field(i));
  }
  if (keys == 0) return "has no key field";
  return keys == 1 && usable ? "" : "needs exactly one key field, of type string";
}

}  // namespace quadrille::contract
