#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <list>
#include <vector>

namespace quadrille::contract {

/// Contracts with the declarations that their options stand for. These are added before anything reads the contract or
/// generates code from it, so nothing else can tell them from hand-written ones.
class Completion {
 public:
  explicit Completion(std::vector<const google::protobuf::FileDescriptor*> files);

  /// The given files, in their order. They are the originals if nothing had to be added.
  [[nodiscard]] const std::vector<const google::protobuf::FileDescriptor*>& files() const { return files_; }

 private:
  std::list<google::protobuf::DescriptorPool> pools_;
  std::vector<const google::protobuf::FileDescriptor*> files_;
};

/// The completed source of a file that protoc has given to a plugin.
[[nodiscard]] std::string completed_text(const google::protobuf::FileDescriptor& file);

// The passes of a Completion. Each returns whether the file needs it, and edits `copy` unless that is null.

/// Adds the steps and events that `or_waits` stands for.
bool add_waits(const google::protobuf::FileDescriptor& file, google::protobuf::FileDescriptorProto* copy);
/// Replaces `or_fails` and `or_waits` by an outcome message.
bool add_outcomes(const google::protobuf::FileDescriptor& file, google::protobuf::FileDescriptorProto* copy);
/// Gives an orchestrator of the short form its progress events and the rpcs TimeOut, Continue and RequestCancel.
bool add_progress_events(const google::protobuf::FileDescriptor& file, google::protobuf::FileDescriptorProto* copy);
/// Replaces a saga's `timeout` and `cancel` by a timer step, a command step and rivals of its pivot.
bool add_timeouts(const google::protobuf::FileDescriptor& file, google::protobuf::FileDescriptorProto* copy);

/// Why these options are still in the file.
[[nodiscard]] std::optional<Fault> wait_fault(const google::protobuf::MethodDescriptor& rpc);
[[nodiscard]] std::vector<Fault> outcome_faults(const google::protobuf::FileDescriptor& file);
[[nodiscard]] std::vector<Fault> timeout_faults(const google::protobuf::FileDescriptor& file);

/// read() without the faults of timeout_faults().
[[nodiscard]] Reading read_declarations(std::span<const google::protobuf::FileDescriptor* const> files);

}  // namespace quadrille::contract
