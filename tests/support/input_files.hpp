#pragma once

#include "support/program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace quadrille {

using testing::HasSubstr;
using testing::Not;

inline const std::string cup_events = R"(syntax = "proto3";
package tea;
import "quadrille/v1/options.proto";
option (quadrille.v1.stream) = { context: "kitchen" };
message Sugar { optional uint32 lumps = 1; }
message CupOrdered {
  option (quadrille.v1.event) = { role: { saga: "cup", role: START } };
  optional string cup_id = 1 [(quadrille.v1.field).key = true];
  optional Sugar sugar = 2;
}
message CupServed {
  option (quadrille.v1.event) = { role: { saga: "cup", role: END_DONE } };
  optional string cup_id = 1 [(quadrille.v1.field).key = true];
}
)";

inline const std::string kitchen_steps = R"(// Serves tea.
syntax = "proto3";
package tea;
import "quadrille/v1/options.proto";
import "tea/cup_events.proto";
option (quadrille.v1.participant) = { name: "kitchen", owner: "cooks" };
option (quadrille.v1.saga) = { name: "cup", deadline: { seconds: 3600 } };
message OrderCup {
  optional string cup_id = 1 [(quadrille.v1.field).key = true];
  optional uint32 spoons = 2;
}
service KitchenSteps {
  rpc Order(OrderCup) returns (CupOrdered) { option (quadrille.v1.step) = { kind: PIVOT }; }
  rpc Serve(CupOrdered) returns (CupServed) { option (quadrille.v1.step) = { kind: RETRIABLE }; }
}
)";

using Replacements = std::vector<std::pair<std::string, std::string>>;

inline std::string replaced(std::string text, const Replacements& replacements) {
  for (const auto& [from, to] : replacements)
    for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
      text.replace(at, from.size(), to);
  return text;
}

inline std::string repeated(const std::string& text, int times) {
  std::string result;
  for (int i = 0; i < times; ++i) result += text;
  return result;
}

inline int occurrences(const std::string& text, const std::string& part) {
  int count = 0;
  for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

inline std::string as_utf16(const std::string& ascii) {
  std::string bytes = "\xFF\xFE";
  for (const char c : ascii) bytes += {c, '\0'};
  return bytes;
}

inline void expect_answer(const Answer& answer, int exit_code, const std::vector<std::string>& parts = {}) {
  EXPECT_EQ(answer.exit_code, exit_code) << answer.output;
  for (const auto& part : parts) EXPECT_THAT(answer.output, HasSubstr(part));
}

/// Runs a built program with 512 MiB of data memory. Sanitizers need more, so they get no cap.
inline Answer run_capped(std::vector<std::string> arguments) {
  arguments[0] = binaries() / arguments[0];
#ifndef QUADRILLE_SANITIZED
  arguments.insert(arguments.begin(), {"prlimit", "--data=536870912"});
#endif
  return run(std::move(arguments));
}

/// A temporary folder for the inputs of a program.
class InputFiles : public ::testing::Test {
 protected:
  [[nodiscard]] std::string at(const std::string& name) const { return folder_.path() / name; }

  std::string write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((folder_.path() / name).parent_path());
    std::ofstream(at(name), std::ios::binary) << text;
    return at(name);
  }

  /// A sparse file of 1 GiB.
  std::string write_huge(const std::string& name) const {
    std::filesystem::resize_file(write(name, ""), 1U << 30U);
    return at(name);
  }

  /// Writes the kitchen's contract and returns its import root.
  std::string kitchen(const std::string& name, const Replacements& edits = {}) const {
    write(name + "/tea/cup_events.proto", replaced(cup_events, edits));
    write(name + "/tea/kitchen.proto", replaced(kitchen_steps, edits));
    return at(name);
  }

 private:
  embedded::TemporaryFolder folder_;
};

}  // namespace quadrille
