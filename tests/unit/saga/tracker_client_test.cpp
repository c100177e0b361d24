#include "operations/saga/tracker_client.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quadrille::saga {
namespace {

using testing::HasSubstr;

/// Why it does not even begin to ask; empty where it would.
std::string refusal(const std::string& url, const std::string& token, const std::string& tls_ca) {
  try {
    const TrackerClient client(url, token, tls_ca);
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return {};
}

TEST(TrackerClient, SendsNoTokenInPlainTextToOtherMachines) {
  for (const auto* url : {"http://tracker.example:8080", "tracker.example:8080", "http://127.0.0.1.example.org"})
    EXPECT_THAT(refusal(url, "s3cret", ""), HasSubstr("write https://")) << url;
  EXPECT_EQ(refusal("http://tracker.example:8080", "", ""), "") << "nothing secret";
  EXPECT_EQ(refusal("https://tracker.example:8080", "s3cret", ""), "");
  for (const auto* url : {"http://127.0.0.1:8080/", "http://localhost", "http://[::1]:8080", "127.0.0.1:8080"})
    EXPECT_EQ(refusal(url, "s3cret", ""), "") << url;
}

TEST(TrackerClient, LeavesNoAuthorityUnused) {
  EXPECT_THAT(refusal("http://127.0.0.1:8080", "", "ca.pem"), HasSubstr("--tracker-tls-ca"));
  EXPECT_EQ(refusal("https://127.0.0.1:8080", "", "ca.pem"), "");
}

}  // namespace
}  // namespace quadrille::saga
