// What a tool says when no participant answers.
#include "support/deployment/asker.hpp"

#include "support/payment_bench.hpp"

namespace quadrille {
namespace {

using control::v1::Ask;

TEST(Silent, AnActThatNobodyAnsweredMayHaveBeenDone) {
  using std::chrono::seconds;
  const auto said = [](bool act, seconds waited) {
    return std::string(asking::Silent("payment", act, waited, seconds(30)).what());
  };
  EXPECT_NE(said(true, seconds(30)).find("may have been done"), std::string::npos);
  EXPECT_EQ(said(false, seconds(30)).find("may have been done"), std::string::npos);
  EXPECT_EQ(said(true, seconds(0)).find("may have been done"), std::string::npos) << "nobody was there to take it";
}

}  // namespace
}  // namespace quadrille
