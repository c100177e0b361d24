#include "runtime/work/hop_count.hpp"

#include "contract/identity.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <charconv>

namespace quadrille::runtime {
namespace {

/// Scope::hop_discount(), which has the form `DISCOUNT:LOOP.COUNT:...`.
class HopDiscount {
 public:
  explicit HopDiscount(std::string_view text) : discount_(number_in(take_until(text, ':'))) {
    while (!text.empty()) {
      auto loop = take_until(text, ':');
      const std::string id(take_until(loop, '.'));
      loops_.push_back({id, number_in(loop)});
    }
  }

  [[nodiscard]] std::uint32_t counted(std::uint32_t hops) const { return hops - std::min(hops, discount_); }

  void enter(const std::string& loop, std::uint32_t hops) {
    constexpr std::size_t max_loops = 10;  // as many as can be nested
    leave(loop);
    while (loops_.size() >= max_loops) loops_.erase(loops_.begin());
    loops_.push_back({loop, counted(hops)});
  }

  /// The count returns to where the loop began. It does not return to 0, or a cycle around the loop would never stop.
  void repeat(const std::string& loop, std::uint32_t hops) {
    const auto found = std::ranges::find(loops_, loop, &Loop::id);
    const auto at_entry = found == loops_.end() ? 0 : found->count_at_entry;
    discount_ = hops - std::min(hops, at_entry);
  }

  void leave(const std::string& loop) {
    std::erase_if(loops_, [&](const Loop& one) { return one.id == loop; });
  }

  [[nodiscard]] std::string text() const {
    if (discount_ == 0 && loops_.empty()) return {};
    auto value = std::to_string(discount_);
    for (const auto& loop : loops_) value += ":" + loop.id + "." + std::to_string(loop.count_at_entry);
    return value;
  }

 private:
  struct Loop {
    std::string id;
    std::uint32_t count_at_entry = 0;
  };

  static std::string_view take_until(std::string_view& text, char separator) {
    const auto part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
  }

  /// 0 if the text is no number.
  static std::uint32_t number_in(std::string_view text) {
    std::uint32_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
  }

  std::uint32_t discount_ = 0;
  std::vector<Loop> loops_;
};

}  // namespace

void check_hop_limit(const Cause& cause, const Scope& scope, std::uint32_t max_hops) {
  if (cause.hops < max_hops) return;
  const auto hops = HopDiscount(scope.hop_discount()).counted(cause.hops);
  if (hops < max_hops) return;
  throw Error(Disposition::park,
              "saga " + cause.saga_id + " has made " + std::to_string(hops) +
                  " hops besides the repeated rounds of bounded loops: the choreography is in a cycle; give the cycle "
                  "a bound, or raise --max-hops if the saga has that many steps",
              ReasonClass::contract);
}

Scope with_round_discounted(const PlannedStep& step, std::uint32_t hops, const Scope& before, Scope scope) {
  const auto& bound = step.declared->bound;
  if (!bound || bound->max == 0 || step.arms_what_it_chooses) return scope;
  const auto loop = contract::loop_name(*step.declared);
  const auto id = Scope::mark_id(loop);
  HopDiscount discount(scope.hop_discount());
  if (before.rounds(loop) == 0)
    discount.enter(id, hops);
  else
    discount.repeat(id, hops);
  const bool has_taken_exit = scope.rounds(loop) == 0;
  if (has_taken_exit) discount.leave(id);
  scope.set_hop_discount(discount.text());
  return scope;
}

}  // namespace quadrille::runtime
