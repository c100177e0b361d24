#include "runtime/common/fault_point.hpp"

#ifdef QUADRILLE_FAULT_POINTS

#include <atomic>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <string_view>

namespace quadrille::runtime {
namespace {

/// `recorded`, `recorded:4` or `recorded:4@order-17`.
struct Death {
  std::string_view point;
  int times = 1;
  std::string key;  ///< empty: whatever it is about

  static Death chosen() {
    const char* const text = std::getenv("QUADRILLE_FAULT_POINT");
    Death death{text == nullptr ? "" : text};
    if (const auto at = death.point.find('@'); at != std::string_view::npos) {
      death.key = death.point.substr(at + 1);
      death.point = death.point.substr(0, at);
    }
    if (const auto colon = death.point.find(':'); colon != std::string_view::npos) {
      death.times = std::atoi(death.point.data() + colon + 1);
      death.point = death.point.substr(0, colon);
    }
    return death;
  }
};

}  // namespace

void fault_point(FaultPoint point, const std::function<bool(const std::string& key)>& concerns) {
  static const Death death = Death::chosen();
  static std::atomic<int> passed = 0;
  if (death.point != fault_point_names.at(static_cast<std::size_t>(point))) return;
  if (!death.key.empty() && !(concerns && concerns(death.key))) return;
  if (++passed == death.times) static_cast<void>(std::raise(SIGKILL));
}

}  // namespace quadrille::runtime

#endif
