#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

#include <set>

namespace quadrille::contract {

/// The way by which the saga options `timeout` and `cancel` turn a choreography round: from its first step to its
/// pivot's owner, which emits a failure of the pivot.
class CancelRoute {
 public:
  /// `model` is that of `file` alone, and `index` is the saga's place in it.
  CancelRoute(const google::protobuf::FileDescriptor& file, const Model& model, int index);

  /// The steps that an event leads to before the saga ends, or before `last` has run.
  [[nodiscard]] std::set<const Step*> steps_after(const std::string& first, const Step* last = nullptr) const;
  /// The event leads to the saga's cancellation, and not back to the pivot.
  [[nodiscard]] bool cancels(const EventType& failure) const;
  /// The event leads back to the pivot, and only the pivot can then complete the saga.
  [[nodiscard]] bool only_repeats(const EventType& event) const;
  [[nodiscard]] bool plays(const std::string& event, v1::SagaRole::Role role) const;
  /// An external service that reads a copy of the pivot's trigger gets the timer's event beside it.
  [[nodiscard]] std::string expiry_subject() const;
  /// The first step runs on the pivot's aggregate, so it needs no request to the pivot's owner.
  [[nodiscard]] bool is_direct() const;
  [[nodiscard]] static bool has_reason(const EventType& event);

  /// If it is set, nothing else is valid.
  std::optional<Fault> fault;
  const Step* starter = nullptr;
  const Step* pivot = nullptr;
  const EventType* start = nullptr;
  const EventType* refusal = nullptr;

 private:
  [[nodiscard]] Fault refuse(const std::string& what, const std::string& repair) const;
  std::optional<Fault> find_steps();
  std::optional<Fault> find_refusal();
  [[nodiscard]] std::optional<Fault> check_aggregates() const;
  [[nodiscard]] std::optional<Fault> check_subject() const;
  [[nodiscard]] std::optional<Fault> check_command() const;
  [[nodiscard]] std::optional<Fault> check_answer() const;

  const google::protobuf::FileDescriptor& file_;
  const Model& model_;
  const int index_;
  const v1::Saga& saga_;
};

/// The message that the saga's `cancel` names; nullptr unless the file declares it and no step uses it.
[[nodiscard]] const google::protobuf::Descriptor* cancel_command(const google::protobuf::FileDescriptor& file,
                                                                 const v1::Saga& saga);

inline constexpr const char* expire_step = "Expire";
inline constexpr const char* request_cancel_step = "RequestCancel";
/// The reason of a cancellation whose command has none.
inline constexpr const char* default_cancel_reason = "cancelled on request";

}  // namespace quadrille::contract
