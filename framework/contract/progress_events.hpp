#pragma once

#include <google/protobuf/descriptor.h>

#include <vector>

namespace quadrille::contract {

/// Contracts in which each orchestrator of the short form has its progress events and the rpcs TimeOut and Continue.
/// An author leaves them out and lets the start rpc return the saga's data. They are added before anything reads the
/// contract or generates code from it, so nothing else can tell them from hand-written ones.
class WithProgressEvents {
 public:
  explicit WithProgressEvents(const std::vector<const google::protobuf::FileDescriptor*>& files);

  /// The given files, in their order. They are the originals if nothing had to be added.
  [[nodiscard]] const std::vector<const google::protobuf::FileDescriptor*>& files() const { return files_; }

 private:
  const google::protobuf::FileDescriptor* copy(const google::protobuf::FileDescriptor& file);

  google::protobuf::DescriptorPool pool_;
  std::vector<const google::protobuf::FileDescriptor*> files_;
};

}  // namespace quadrille::contract
