// The answers of a Replayed service that only the older functions for outside calls ask for.
#include "quadrille/testing/replayed.hpp"

namespace quadrille::testing {

StepAnswers& StepAnswers::calls(const std::string& step, std::vector<Step::Row> rows) {
  return sql("calls of " + step, std::move(rows));
}

StepAnswers& StepAnswers::outcome(const google::protobuf::Message& recorded) {
  outcome_.reset(recorded.New());
  outcome_->CopyFrom(recorded);
  return *this;
}

}  // namespace quadrille::testing
