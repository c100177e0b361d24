#pragma once

#include "contract/model.hpp"

#include <filesystem>

namespace quadrille::checker {

/// The text of one .proto file, checked for size, encoding, nesting and editions before Protobuf's parser sees it.
struct ProtoSource {
  explicit ProtoSource(const std::filesystem::path& file);

  /// The declarations without comments and positions. After a syntax error, the part that the parser recovered.
  [[nodiscard]] google::protobuf::FileDescriptorProto declarations() const;

  std::string text;
  std::vector<std::string> imports;      ///< empty if there is a fault
  std::optional<contract::Fault> fault;  ///< if set, the text must not be parsed
};

}  // namespace quadrille::checker
