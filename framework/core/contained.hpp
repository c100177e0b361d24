#pragma once

#include <chrono>
#include <cstdio>
#include <exception>
#include <functional>
#include <stop_token>
#include <string>
#include <thread>

/// The rule for background threads: an unexpected exception is reported, and the work starts again after a pause.
namespace quadrille {

using ReportFailure = std::function<void(const std::string& reason)>;
inline constexpr std::chrono::milliseconds pause_after_exception{500};

/// For a thread without a log.
inline void report_on_stderr(const std::string& reason) {
  static_cast<void>(std::fprintf(stderr, "error: a background task has failed: %s\n", reason.c_str()));
}

/// False if `work` has thrown.
inline bool run_contained(const std::function<void()>& work, const ReportFailure& report = report_on_stderr) try {
  try {
    work();
    return true;
  } catch (const std::exception& error) {
    report(error.what());
  } catch (...) {
    report("an exception of an unknown type");
  }
  return false;
} catch (...) {
  return false;  // a report needs memory too
}

/// A thread that runs `work` until that returns, or throws after a request to stop.
[[nodiscard]] inline std::jthread contained_thread(std::function<void(const std::stop_token&)> work,
                                                   ReportFailure report = report_on_stderr) {
  return std::jthread([work = std::move(work), report = std::move(report)](const std::stop_token& stopping) {
    while (!run_contained([&] { work(stopping); }, report) && !stopping.stop_requested())
      std::this_thread::sleep_for(pause_after_exception);
  });
}

}  // namespace quadrille
