// Part of the tests' precompiled header, for the same reason as tools/setup/cmake/common_instances.hpp.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <regex>
#include <set>
#include <string>
#include <vector>

namespace quadrille_precompiled {

template <class Value>
void use_equality(const Value& one, const Value& other) {
  EXPECT_EQ(one, other);
  EXPECT_NE(one, other);
}

template <class Json>
void use_json_assertions(const Json& json) {
  use_equality(json, json);
  EXPECT_EQ(json, "a");
  EXPECT_EQ(json, std::string());
  EXPECT_EQ(json, 1);
  EXPECT_EQ(json, true);
  EXPECT_GE(json, 1);
}

inline void use_assertions(const std::string& text, const std::vector<std::string>& lines) {
  use_json_assertions(nlohmann::json());
  use_json_assertions(nlohmann::ordered_json());
  use_equality(text, text);
  use_equality(lines, lines);
  use_equality<std::set<std::string>>({}, {});
  use_equality<std::map<std::string, int>>({}, {});
  use_equality<std::optional<std::string>>({}, {});
  use_equality<std::int64_t>(0, 1);
  use_equality<std::uint64_t>(0, 1);
  EXPECT_THAT(text, testing::HasSubstr("a"));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("a")));
  EXPECT_THAT(text, testing::AllOf(testing::HasSubstr("a"), testing::HasSubstr("b")));
  EXPECT_THAT(text, testing::ContainsRegex("a"));
  EXPECT_THAT(text, testing::StartsWith("a"));
  EXPECT_THAT(lines, testing::IsEmpty());
  EXPECT_THAT(lines, testing::Contains("a"));
  EXPECT_THAT(lines, testing::ElementsAre("a"));
  EXPECT_THAT(lines, testing::ElementsAre("a", "b"));
  const std::regex pattern(text);
  EXPECT_TRUE(std::regex_search(std::regex_replace(text, pattern, ""), pattern));
}

}  // namespace quadrille_precompiled
