// All short subjects and filters, judged by the sets of subjects that they stand for.
#include "checker/asyncapi/address_pattern.hpp"
#include "checker/asyncapi/message_name.hpp"
#include "checker/subject_pattern.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <bitset>
#include <fnmatch.h>

namespace quadrille::asyncapi::patterns {
namespace {

using Texts = std::vector<std::string>;
using Subjects = std::bitset<400>;

/// All sequences of one to `most` tokens.
Texts sequences(const Texts& tokens, int most, const std::string& separator = ".") {
  auto all = tokens;
  if (most > 1)
    for (const auto& rest : sequences(tokens, most - 1, separator))
      for (auto token : tokens) all.push_back(token.append(separator).append(rest));
  return all;
}

/// Each token is one character, with a dot after it.
bool matches(std::string_view filter, std::string_view subject) {
  if (filter.empty()) return subject.empty();
  if (filter[0] == '#' && matches(filter.substr(2), subject)) return true;
  if (subject.empty()) return false;
  if (filter[0] == '#') return matches(filter, subject.substr(2));
  return filter[0] == '>' ||
         ((filter[0] == '*' || filter[0] == subject[0]) && matches(filter.substr(2), subject.substr(2)));
}

Subjects subjects_of(const std::string& filter) {
  static const auto all = sequences({"a", "b", "c"}, 4);
  Subjects found;
  for (std::size_t i = 0; i < all.size(); ++i) found[i] = matches(filter + ".", all[i] + ".");
  return found;
}

std::set<std::pair<std::size_t, std::size_t>> overlaps(const Protocol& protocol, const Texts& left,
                                                       const Texts& right) {
  const auto set_of = [&](const Texts& addresses) {
    PatternSet set;
    for (std::size_t i = 0; i < addresses.size(); ++i) set.add(AddressPattern({&protocol, addresses[i]}), i);
    return set;
  };
  return set_of(left).overlaps(set_of(right));
}

TEST(ShortPatterns, OfNatsOverlapAndCoverAsTheirSubjectsDo) {
  auto filters = sequences({"a", "b", "*", ">"}, 3);
  std::erase_if(filters, [](const std::string& filter) { return filter.find(">.") != std::string::npos; });
  checker::SubjectIndex index;
  std::vector<Subjects> subjects;
  for (const auto& filter : filters) {
    index.add(filter, static_cast<int>(subjects.size()));
    subjects.push_back(subjects_of(filter));
  }
  const auto pairs = overlaps({.name = "nats", .separators = ".", .wildcards = "*>"}, filters, filters);
  for (std::size_t i = 0; i < filters.size(); ++i) {
    std::vector<int> meeting;
    for (std::size_t k = 0; k < filters.size(); ++k) {
      const auto both = subjects[i] & subjects[k];
      EXPECT_EQ(checker::overlap(filters[i], filters[k]), both.any()) << filters[i] << " " << filters[k];
      EXPECT_EQ(checker::covers(filters[i], filters[k]), both == subjects[k]) << filters[i] << " " << filters[k];
      EXPECT_EQ(pairs.contains({i, k}), both.any()) << filters[i] << " " << filters[k];
      if (both.any()) meeting.push_back(static_cast<int>(k));
    }
    EXPECT_EQ(index.overlapping(filters[i]), meeting) << filters[i];
  }
}

TEST(ShortPatterns, OfAmqpMatchTheirRoutingKeys) {
  const auto filters = sequences({"a", "b", "*", "#"}, 3);
  const auto keys = sequences({"a", "b"}, 4);
  const auto pairs = overlaps({.name = "amqp", .separators = ".", .wildcards = "*#"}, keys, filters);
  for (std::size_t i = 0; i < keys.size(); ++i)
    for (std::size_t k = 0; k < filters.size(); ++k)
      EXPECT_EQ(pairs.contains({i, k}), matches(filters[k] + ".", keys[i] + ".")) << filters[k] << " " << keys[i];
}

TEST(ShortPatterns, OfRedisMatchLikeFileNames) {
  auto globs = sequences({"a", ".", "*", "?", "[a-c]", "[^b]", "[db]"}, 2, "");
  std::erase(globs, "[^b][^b]");  // beyond 1,000 alternatives, a class stands for any character
  const auto names = sequences({"a", "b", "c", "d", "."}, 3, "");
  const auto pairs = overlaps({.name = "redis", .wildcards = "", .globs = "*?["}, globs, names);
  for (std::size_t i = 0; i < globs.size(); ++i)
    for (std::size_t k = 0; k < names.size(); ++k)
      EXPECT_EQ(pairs.contains({i, k}), fnmatch(globs[i].c_str(), names[k].c_str(), 0) == 0)
          << globs[i] << " " << names[k];
}

TEST(ShortPatterns, OfMessageNamesLoseOnlyAPackage) {
  for (const auto* whole : {"Placed", "order.placed", "order.placed.V1", "a.V1beta", "a.B", "a.PLACED", "a.Version2",
                            "Order.Placed", "a.Message"})
    EXPECT_EQ(without_package(whole), whole);
  for (const std::string type : {"Placed", "Go", "Versioned", "Placed2"})
    EXPECT_EQ(without_package("shop.v1." + type), type);
  EXPECT_EQ(split_words("onHTTPOrder_v2.éAZ a09z"), (Texts{"on", "http", "order", "v2", "é", "az", "a09z"}));
  EXPECT_EQ(comparable("A b.c_d-1.2.e/f"), "abcd1.2e/f");
  for (const auto* name : {"msg", "Events", "defaultPayload", "on_envelope", "publish.message"})
    EXPECT_TRUE(is_generic(name)) << name;
  for (const auto* name : {"", "publish", "OrderEvent"}) EXPECT_FALSE(is_generic(name)) << name;
}

}  // namespace
}  // namespace quadrille::asyncapi::patterns
