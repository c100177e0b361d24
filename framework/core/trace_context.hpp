#pragma once

#include <string>
#include <string_view>

namespace quadrille {

/// Events and timers store both W3C headers in their `traceparent` field: the traceparent, then a space and the
/// tracestate if there is one. next_traceparent() and trace_id() accept this form, and the former keeps the tracestate.
struct TraceHeaders {
  std::string_view traceparent;
  std::string_view tracestate;
};

/// The stored form. Keeps the tracestate only with a valid traceparent, and at most 32 entries and 512 bytes of it.
[[nodiscard]] std::string join_trace_context(std::string_view traceparent, std::string_view tracestate);
[[nodiscard]] TraceHeaders split_trace_context(std::string_view stored);

/// A `traceparent` (W3C Trace Context) that goes on with the trace of `parent`, sampled or not as there, under a new
/// parent id; or begins a new, sampled trace where `parent` is empty or malformed.
[[nodiscard]] std::string next_traceparent(const std::string& parent);

/// The trace id in a traceparent; empty when it is malformed.
[[nodiscard]] std::string trace_id(const std::string& traceparent);

}  // namespace quadrille
