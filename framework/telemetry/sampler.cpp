#include "telemetry/sampler.hpp"

#include "core/trace_context.hpp"

#include <atomic>
#include <cmath>

namespace quadrille::telemetry {
namespace {

std::atomic<bool> process_follows_parent = true;
std::atomic<double> process_ratio = 1;

}  // namespace

std::string Sampler::next(const std::string& parent) const {
  auto traceparent = next_traceparent(parent);
  if (follows_parent && (ratio >= 1 || !trace_id(parent).empty())) return traceparent;
  // The last 13 digits of a trace id are random, and a double holds their 52 bits exactly.
  constexpr std::size_t digits = 13;
  constexpr std::size_t trace_id_end = 35;
  constexpr std::size_t sampled_flag = 54;
  const auto random = std::stoull(traceparent.substr(trace_id_end - digits, digits), nullptr, 16);
  traceparent[sampled_flag] = static_cast<double>(random) < std::ldexp(ratio, 4 * digits) ? '1' : '0';
  return traceparent;
}

Sampler sampler() { return {process_follows_parent, process_ratio}; }

void set_sampler(Sampler chosen) {
  process_follows_parent = chosen.follows_parent;
  process_ratio = chosen.ratio;
}

}  // namespace quadrille::telemetry
