#pragma once

#include "ports/broker.hpp"

/// Only a participant can test its own NATS permissions. Before `quadrille deploy` changes the layout, it proposes the
/// new one in the description of `EVT`, and the running instances reply. Neither side needs a permission for this that
/// it does not have anyway.
namespace quadrille::jetstream {

class Connection;

[[nodiscard]] std::string without_proposal(const std::string& description);
/// Each call makes a distinct proposal.
[[nodiscard]] std::string with_proposal(const std::string& description, const Layout& layout);

/// A reply has the participant's name, followed by a space and a forbidden subject if there is one.
[[nodiscard]] std::string proposal_reply_subject(const std::string& participant);

/// Replies if the description has a proposal. Throws Error if the server does not respond.
void reply_to_proposal(const Connection& connection, const Topology& topology, const std::string& description);

}  // namespace quadrille::jetstream
