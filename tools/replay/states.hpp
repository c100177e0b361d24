#pragma once

#include "contract/model.hpp"
#include "quadrille/casefile/v1/case.pb.h"

#include <functional>
#include <string>
#include <vector>

namespace quadrille::replay {

/// The queries for the state before and after each step of the saga, one for each aggregate. The more steps it has, the
/// fewer bytes each may take.
[[nodiscard]] std::vector<control::v1::StateQuery> state_queries(const casefile::v1::Case& one,
                                                                 const contract::Model& model);

/// Throws an exception with the participant's reason if it does not answer with a page. Called by several threads.
using AskParticipant =
    std::function<control::v1::HistoryPage(const std::string& participant, const control::v1::HistoryQuery&)>;

/// Puts the participants' answers to state_queries() into the header. Each state that is missing gets a reason.
void add_states(casefile::v1::Case& one, const contract::Model& model, const AskParticipant& ask);

}  // namespace quadrille::replay
