#pragma once

#include "checker/finding.hpp"
#include "checker/graph.hpp"
#include "graph/scenario.hpp"
#include "graph/views.hpp"

#include <map>
#include <string>
#include <vector>

namespace quadrille::report {

struct Saga {
  checker::SagaView view;
  std::vector<graph::Scenario> scenarios;
};

struct Report {
  const checker::Graph& graph;
  std::vector<Saga> sagas;
  std::vector<checker::Finding> findings;
  std::map<std::string, std::string> comments = {};  ///< by full name of an event, or EVENT.FIELD
  graph::ViewOptions views = {};
  std::map<std::string, std::string> protocols = {};  ///< by full name of an event, for AsyncAPI
  std::vector<std::string> caption = {};              ///< see Drawing::caption
};

/// The comments in the contracts on events and their fields.
[[nodiscard]] std::map<std::string, std::string> event_comments(const contract::Model& model,
                                                                const google::protobuf::DescriptorPool& pool);

/// One HTML file that needs nothing else: no network, no other file. Equal input gives equal bytes. Names of the
/// contracts are data in it and never markup or script.
[[nodiscard]] std::string as_html(const Report& input);

}  // namespace quadrille::report
