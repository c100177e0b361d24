#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// How long an orchestrator of this file waits for the reply to a query before the pivot. Empty for any other command.
[[nodiscard]] std::optional<std::chrono::milliseconds> query_timeout(const google::protobuf::FileDescriptor& file,
                                                                     const std::string& command);

/// The same for a step that brings such a reply, if only those queries open its wait.
[[nodiscard]] std::optional<std::chrono::milliseconds> reply_timeout(const google::protobuf::FileDescriptor& file,
                                                                     const Participant& participant, const Step& step);

}  // namespace quadrille::contract
