#pragma once

#include "contract/model.hpp"

#include <map>
#include <string>
#include <vector>

namespace google::protobuf {
class DescriptorPool;
}  // namespace google::protobuf

/// What the bytes of stored messages depend on. A renumbered field would make a stored charge read as 0 cents.
namespace quadrille::contract {

/// A field of a message, or a value of an enum.
struct Member {
  std::string number;
  std::string name;
  std::string kind;
};
using Shapes = std::map<std::string, std::vector<Member>>;  ///< by type

/// Of the model's events, of its commands, which pending notices hold, and of the types within them.
[[nodiscard]] Shapes shapes_of(const Model& model, const google::protobuf::DescriptorPool& pool);

/// Empty if a program with these shapes reads the stored member as it was written, or ignores it. A new name alone is
/// harmless.
[[nodiscard]] std::string misreading(const std::string& type, const Member& stored, const Shapes& shapes);

}  // namespace quadrille::contract
