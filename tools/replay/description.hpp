#pragma once

#include "contract/model.hpp"
#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace quadrille::replay {

struct DescriptionOptions {
  /// Without it, personal fields are masked. State and the content of step records are left out too, unless the case
  /// is redacted.
  bool personal = false;
  std::string trace_url{};                                  ///< see check_trace_url()
  const google::protobuf::DescriptorPool* today = nullptr;  ///< newer contracts, whose personal fields are masked too
  std::vector<casefile::v1::Report> reruns{};
  std::vector<std::string> notes{};  ///< about what is missing from the case
  bool with_summary = false;         ///< adds summarize() as of the last step
};

/// Everything that the console, the offline page and the terminal stepper show of a saga's steps. The format is
/// declared in tools/tracker/console/steps.js.
[[nodiscard]] nlohmann::ordered_json describe_saga(const casefile::v1::Case& one,
                                                   const google::protobuf::DescriptorPool& pool,
                                                   const contract::Model& model, const DescriptionOptions& options);

/// Why this is not an HTTP or HTTPS address with the placeholder {trace_id}. Empty if it is one.
[[nodiscard]] std::string check_trace_url(const std::string& url);

inline constexpr const char* trace_url_help =
    "Address of a trace in your trace viewer, such as https://jaeger.example.com/trace/{trace_id}";

}  // namespace quadrille::replay
