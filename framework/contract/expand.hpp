#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <string>
#include <vector>

namespace quadrille::contract {

/// Contracts with every file of the short form replaced by files of the long form. `DIR/NAME.proto` becomes
/// `DIR/NAME/PARTICIPANT.proto` and `DIR/NAME/PARTICIPANT_events.proto`. The package stays, and with it every type
/// name.
class Expansion {
 public:
  /// Throws std::runtime_error if the new files would import each other in a cycle.
  explicit Expansion(const std::vector<const google::protobuf::FileDescriptor*>& files);

  /// The files that are new, or whose imports have changed, each after its imports.
  [[nodiscard]] const std::vector<const google::protobuf::FileDescriptor*>& changed() const { return changed_; }
  /// The steps file of a service of the original files.
  [[nodiscard]] const google::protobuf::FileDescriptor& steps_file(
      const google::protobuf::ServiceDescriptor& service) const;

 private:
  google::protobuf::DescriptorPool pool_;
  std::vector<const google::protobuf::FileDescriptor*> changed_;
};

}  // namespace quadrille::contract
