#pragma once

#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"

#include <set>
#include <stdexcept>
#include <string>
#include <vector>

namespace quadrille::cases {

/// What a generated test is called and what it is about.
struct TestNames {
  std::string service;  ///< class of the steps, with namespace
  std::string header;   ///< that declares it
  std::string suite;
  std::string test;
  bool header_has_messages = false;  ///< the files of an expanded contract have no headers
  std::string migrations{};          ///< if set, the steps run their SQL on a database with these migrations
};

/// As services/ name them: shop::payment::PaymentService in payment/payment_service.hpp for a contract of package
/// shop.payment.v1. Without `package`, the contract is looked up in the case.
[[nodiscard]] TestNames usual_names(const casefile::v1::Case& one, const std::string& participant,
                                    std::string package = {});

struct NothingToTest : std::runtime_error {
  using runtime_error::runtime_error;
};

struct TestSource {
  std::set<std::string> headers;
  std::string text;
};

/// A given/when/then GoogleTest of one participant's part in the saga. `report` is from a rerun of the case. The test
/// expects what was recorded, or with `accepts` what that rerun did. Throws NothingToTest or std::runtime_error.
[[nodiscard]] TestSource test_source(const casefile::v1::Case& one, const casefile::v1::Report& report,
                                     const TestNames& names, bool accepts = false);

[[nodiscard]] std::string test_file(const std::string& saga_id, const std::vector<TestSource>& tests);

/// A test leaves such a run out, because a record does not tell a bug from a refusal that is right.
[[nodiscard]] bool is_refused_command(const casefile::v1::Run& run, bool accepts);

}  // namespace quadrille::cases
