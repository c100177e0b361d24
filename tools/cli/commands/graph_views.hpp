#pragma once

#include "graph/views.hpp"

#include <functional>

namespace quadrille::tool {

/// The options of `quadrille graph` that choose what is drawn.
struct ViewRequest {
  std::string view;  ///< empty for the opening picture of the system
  graph::Messages messages = graph::Messages::on_edges;
  graph::Presentation presentation;
  bool for_picture = false;  ///< SVG, PNG or PDF, in which large views are summarized

  [[nodiscard]] bool is_of_saga() const { return view.starts_with("flow") || view.starts_with("saga"); }
  [[nodiscard]] graph::Steps steps() const {
    return view.starts_with("flow") ? graph::Steps::written : graph::Steps::expanded;
  }
};

using CheckFunction = std::function<std::vector<checker::Finding>(const checker::Graph&)>;

/// Both throw std::runtime_error with the valid choices if `view` names nothing.
[[nodiscard]] const checker::SagaView& choose_saga(const std::vector<checker::SagaView>& sagas,
                                                   const std::string& view);
[[nodiscard]] graph::Drawing draw_view(const ViewRequest& request, const checker::Graph& graph,
                                       const graph::ViewOptions& options, const std::vector<checker::SagaView>& sagas,
                                       const CheckFunction& check);

}  // namespace quadrille::tool
