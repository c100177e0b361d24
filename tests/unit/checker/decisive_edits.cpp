#include "unit/checker/decisive_edits.hpp"

#include "checker/graph.hpp"
#include "unit/checker/rows.hpp"

#include <deque>
#include <fstream>
#include <random>
#include <set>

namespace quadrille::single_edits {
namespace {

using printed::row;

/// Finds, for each wording of a finding, the edits that cause or remove it and do little else. Those are the cases
/// at the limits of a rule, which random edits seldom meet.
class DecisiveEdits {
 public:
  explicit DecisiveEdits(const std::map<std::string, const corpus::Design*>& designs) {
    std::multimap<std::size_t, const corpus::Design*> by_size;
    for (const auto& [name, design] : designs) {
      by_size.emplace(design->model.events.size(), design);
      for (const auto& saga : checker::sagas(checker::Graph(design->model))) names_.insert(saga.name);
      for (const auto& participant : design->model.participants) names_.insert(participant.name);
      for (const auto& [full_name, event] : design->model.events)
        for (const auto& field : event.fields) names_.insert({field.name, event.aggregate});
    }
    for (const auto& [size, design] : by_size) waiting_.push_back({design, design->model});
  }

  /// A line for each design, with the paths of its variants.
  std::string search(unsigned tries) {
    for (std::mt19937 random(tries); !waiting_.empty(); waiting_.pop_front()) {
      const auto before = wordings(waiting_.front());
      if (waiting_.front().edits.empty())
        for (const std::size_t length : {4U, 8U, 12U}) choose_long_path(waiting_.front(), length, random);
      for (unsigned i = 0; i < tries; ++i)
        if (auto variant = waiting_.front(); variant.apply(random() % 10'000)) consider(variant, before);
    }
    std::string text;
    for (const auto& [name, paths] : chosen_) text.append(name).append(paths).append("\n");
    return text;
  }

 private:
  [[nodiscard]] std::set<std::string> wordings(const Variant& variant) const {
    std::set<std::string> all;
    for (const auto& finding : findings_of(variant.model)) {
      auto wording = row(name_of(finding.severity), finding.code);
      std::istringstream words(finding.message + " " + finding.hint);
      std::set<std::string> seen;
      for (std::string word; words >> word;)
        if (word.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string::npos && !names_.contains(word))
          seen.insert(word);
      all.insert(wording += row(seen));
    }
    return all;
  }

  /// Edits that add no error, which would silence many rules.
  void choose_long_path(Variant variant, std::size_t length, std::mt19937& random) {
    const auto errors = [](const Variant& one) {
      return std::ranges::count(findings_of(one.model), checker::Severity::error, &checker::Finding::severity);
    };
    for (int i = 0; i < 200 && variant.edits.size() < length; ++i)
      if (auto next = variant; next.apply(random() % 10'000) && errors(next) <= errors(variant)) variant = next;
    if (!variant.edits.empty()) chosen_[variant.design->name] += " " + variant.path;
  }

  void consider(const Variant& variant, const std::set<std::string>& before) {
    const auto after = wordings(variant);
    std::vector<std::string> changed;
    std::ranges::set_symmetric_difference(before, after, std::back_inserter(changed));
    bool is_new = false;
    bool leads_on = false;
    for (const auto& wording : changed) {
      const bool appears = after.contains(wording);
      leads_on |=
          appears && changed.size() <= 3 && ++counts_[wording + variant.design->name] == 1 && ++counts_[wording] <= 2;
      is_new |= changed.size() == 1 && ++counts_[row(wording, appears, variant.edits.back())] == 1;
    }
    if (is_new || leads_on) chosen_[variant.design->name] += " " + variant.path;
    if (leads_on && variant.edits.size() < 4) waiting_.push_back(variant);
  }

  std::set<std::string> names_;
  std::deque<Variant> waiting_;
  std::map<std::string, int> counts_;
  std::map<std::string, std::string> chosen_;
};

}  // namespace

void for_each_decisive_variant(const std::function<void(const contract::Model&, Variant)>& visit) {
  const auto file = root() / "tests/unit/checker" / "decisive-edits.txt";
  if (const char* tries = std::getenv("QUADRILLE_SEARCH_EDITS"))
    std::ofstream(file) << DecisiveEdits(small_designs()).search(static_cast<unsigned>(std::stoul(tries)));
  std::ifstream lines(file);
  for (std::string name, line; lines >> name && std::getline(lines, line);) {
    const auto* design = small_designs().at(name);
    std::istringstream paths(line);
    for (std::string path; paths >> path;) {
      std::vector<unsigned> seeds;
      std::istringstream numbers(path);
      for (unsigned seed = 0; numbers >> seed; numbers.ignore()) seeds.push_back(seed);
      Variant variant{design, design->model};
      for (std::size_t i = 0; i + 1 < seeds.size(); ++i) variant.apply(seeds[i]);
      const auto before = variant.model;
      variant.apply(seeds.back());
      visit(before, std::move(variant));
    }
  }
}

}  // namespace quadrille::single_edits
