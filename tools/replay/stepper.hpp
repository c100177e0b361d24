#pragma once

#include "replay/stream_history.hpp"

#include <nlohmann/json.hpp>

#include <istream>
#include <map>
#include <ostream>
#include <string>
#include <vector>

namespace quadrille::replay {

/// Walks through a saga's steps in a terminal, forward and back and to breakpoints. Commands come line by line, so a
/// script can give them.
class Stepper {
 public:
  /// `saga` comes from describe_saga(). `events`, `pool` and `personal` are those that it was described with.
  Stepper(nlohmann::ordered_json saga, const std::vector<Event>& events, const google::protobuf::DescriptorPool& pool,
          bool personal);

  /// Until `quit` or the end of the input. `prompt`: for people. False when a command was none, or a breakpoint names
  /// what the saga does not have.
  bool run(std::istream& input, std::ostream& output, bool prompt);

 private:
  bool obey(const std::string& line, std::ostream& output);
  void add_breakpoint(const std::string& breakpoint, std::ostream& output);
  void go_on(std::ostream& output);
  void stand(std::ostream& output) const;
  void show_events(std::ostream& output) const;
  void show_state(std::ostream& output) const;
  void tell_why(std::ostream& output) const;
  void list(std::ostream& output) const;

  std::string heading_;
  std::vector<std::string> notes_;
  nlohmann::ordered_json steps_;
  std::map<std::string, Version> versions_;                 ///< by event id
  std::map<std::string, nlohmann::ordered_json> timeline_;  ///< by event id
  bool understood_ = true;
  std::vector<std::string> breakpoints_;
  std::size_t at_ = 0;
};

}  // namespace quadrille::replay
