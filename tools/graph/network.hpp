#pragma once

#include "graph/drawing.hpp"

#include <array>
#include <limits>
#include <map>
#include <memory>

namespace quadrille::graph {

/// How many steps or services a view follows in each direction.
struct Reach {
  static constexpr int all = std::numeric_limits<int>::max();
  int upstream = 1;
  int downstream = 1;
};

/// The middle of a view: a service of the network, or a message.
struct Focus {
  Node node;
  checker::Graph::Node event = -1;  ///< of a message
};

/// Draws what lies around one service or message. It indexes the connections once, so that each view is cheap.
class Network {
 public:
  /// `connections` has an edge for each message, or is the result of with_message_nodes().
  explicit Network(Drawing connections);

  /// Everything within reach, each node once.
  [[nodiscard]] Drawing subgraph(const Focus& focus, Reach reach) const;

  /// The same as a tree, for pictures. A node that is reached again is repeated as a leaf. A large tree shows only
  /// the shortest path to each node, and a very large one counts its outer nodes. Direct neighbours are always shown.
  [[nodiscard]] Drawing tree(const Focus& focus, Reach reach) const;

 private:
  /// One edge of a breadth-first search. The first hop of a walk is the focus.
  struct Hop {
    std::size_t parent = 0;
    const Edge* edge = nullptr;
    std::size_t node = 0;
    int depth = 0;
    bool repeat = false;
  };
  /// An edge and the node at its other end.
  using Link = std::pair<const Edge*, std::size_t>;
  static constexpr std::size_t no_node = std::numeric_limits<std::size_t>::max();

  [[nodiscard]] std::vector<Hop> walk(const Focus& focus, bool upstream, int depth) const;
  [[nodiscard]] Node focus_node(const Focus& focus) const;
  [[nodiscard]] Edge edge_of(const Hop& hop, const Focus& focus, bool upstream) const;
  void grow(Drawing& drawing, std::vector<Branch>& branches, const Focus& focus, bool upstream, int depth) const;

  // Shared, so that the links of a copy stay valid.
  std::shared_ptr<const std::vector<Edge>> single_;
  std::shared_ptr<const Drawing> bundled_;
  std::map<std::string, std::size_t> index_;
  std::vector<std::array<std::vector<Link>, 2>> node_links_;  ///< downstream, upstream
  std::map<checker::Graph::Node, std::array<std::vector<Link>, 2>> event_links_;
};

}  // namespace quadrille::graph
