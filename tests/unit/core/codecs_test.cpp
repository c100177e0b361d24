#include "core/hex.hpp"
#include "core/percent_encoding.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(Codecs, ReturnEveryByte) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  EXPECT_EQ(hex_decode(hex_encode(bytes)), bytes);
  EXPECT_EQ(percent_decode(percent_encode(bytes)), bytes);
  EXPECT_FALSE(has_stray_percent(percent_encode(bytes)));
}

TEST(Codecs, HexIsWrittenInLowerCaseAndReadInPairs) {
  EXPECT_EQ(hex_encode("\x01\xAB"), "01ab");
  EXPECT_EQ(hex_decode("01aB"), "\x01\xAB");
  EXPECT_EQ(hex_decode(""), "");
  for (const auto* text : {"0", "012", "0g", "-1", " 1"}) EXPECT_FALSE(hex_decode(text)) << text;
}

TEST(Codecs, PercentEncodingLeavesOnlyUnreservedCharacters) {
  EXPECT_EQ(percent_encode("aZ9-._~ /:%ä"), "aZ9-._~%20%2F%3A%25%C3%A4");
  EXPECT_EQ(percent_encode("/a b/c?", reserved_in_path), "/a%20b/c%3F");
}

TEST(Codecs, StrayPercentSignStandsForItself) {
  EXPECT_EQ(percent_decode("5%%20%4z%2c%2541%4"), "5% %4z,%41%4");
  for (const auto* text : {"%", "%4", "%4z", "%41%", "%-1"}) EXPECT_TRUE(has_stray_percent(text)) << text;
}

}  // namespace
}  // namespace quadrille
