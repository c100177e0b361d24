#include "runtime/steps/failure.hpp"

#include "core/busy.hpp"
#include "core/needs_other_version.hpp"
#include "core/time_text.hpp"
#include "core/utf8.hpp"

#include <algorithm>
#include <cstdlib>
#include <cxxabi.h>
#include <memory>
#include <typeinfo>

namespace quadrille::runtime {

Failure current_failure(const std::string& step) {
  using Kind = Failure::Kind;
  try {
    throw;
  } catch (const DescribedError& error) {
    return error.as_failure(step);
  } catch (const RetryAfter& wait) {
    constexpr std::chrono::milliseconds shortest{100};
    const auto delay = std::max(wait.retry_after(), shortest);
    return {.kind = Kind::waiting,
            .reason = "waits for " + duration_text(delay) + ": " + to_text(wait.what()),
            .reason_class = wait.reason_class(),
            .step = step,
            .delay = delay,
            .waits_for = WaitsFor::time};
  } catch (const NeedsOtherVersion& error) {
    return {.kind = Kind::left,
            .reason = "waits for another version of this participant: " + to_text(error.what()),
            .reason_class = error.reason_class(),
            .step = step,
            .waits_for = WaitsFor::other_version};
  } catch (const NotYet& error) {
    return {.reason = to_text(error.what()), .reason_class = error.reason_class(), .step = step, .is_not_yet = true};
  } catch (const Contention& error) {
    return {Kind::contention, to_text(error.what()), error.reason_class(), step};
  } catch (const Busy& error) {
    return {Kind::busy, to_text(error.what()), error.reason_class(), step};
  } catch (const VersionConflict& error) {
    return {Kind::contention, to_text(error.what()), error.reason_class(), step};
  } catch (const Error& error) {
    // An unknown call has to be resent within its window, so a provider cannot ask for any delay.
    constexpr std::chrono::milliseconds longest = std::chrono::hours(1);
    const auto kind = error.disposition() == Disposition::stop   ? Kind::fatal
                      : error.disposition() == Disposition::park ? Kind::permanent
                                                                 : Kind::transient;
    return {kind, to_text(error.what()), error.reason_class(), step, nullptr, std::min(error.retry_after(), longest)};
  } catch (const std::exception& error) {
    return {Kind::unexpected, to_text(error.what()), ReasonClass::technical, step};
  } catch (...) {
    const auto* type = abi::__cxa_current_exception_type();
    const std::unique_ptr<char, void (*)(void*)> name(
        type == nullptr ? nullptr : abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr), std::free);
    return {Kind::unexpected, std::string("the step threw an exception of type ") + (name ? name.get() : "unknown"),
            ReasonClass::technical, step};
  }
}

}  // namespace quadrille::runtime
