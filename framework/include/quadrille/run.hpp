#pragma once

#include "quadrille/edge.hpp"
#include "quadrille/participant.hpp"

#include <memory>
#include <vector>

namespace quadrille {

/// Runs a participant until SIGTERM or SIGINT: settings from file, environment and flags (`--help` lists them), the
/// contract checked against what is linked, streams and consumers created or compared, then dispatcher, relay and
/// sweeper. On a signal it takes no more work, finishes what it has begun, publishes what is committed, and returns.
/// `case run FILE...` as arguments runs the steps over recorded sagas instead (framework/docs/guides/debugging.md).
/// Exit code 0 after a graceful stop, 1 when something it needs cannot be reached at start, 2 when the set-up is wrong.
int run(int argc, char** argv, Participant& participant, const Edge& edge = {});

template <detail::ImplementsSteps Service>
int run(int argc, char** argv, Service& participant, const Edge& edge = {}) {
  return run(argc, argv, static_cast<Participant&>(detail::inspected(participant)), edge);
}

namespace detail {

struct Runnable {
  const google::protobuf::ServiceDescriptor* contract;
  std::unique_ptr<Participant> (*make)();
};

template <class Service>
std::unique_ptr<Participant> make_participant() {
  return std::unique_ptr<Participant>(&inspected(*new Service()));
}

/// Reports an Error of the participant's constructor, such as that of a Provider, as a wrong set-up.
int run_new(int argc, char** argv, std::unique_ptr<Participant> (*make)(), const Edge& edge);

template <class Service>
Runnable runnable() {
  const auto make = &make_participant<Service>;
  if constexpr (requires { Service::service_descriptor(); })
    return {&Service::service_descriptor(), make};
  else
    return {&make()->contract(), make};
}

int run_several(int argc, char** argv, const std::vector<Runnable>& participants);

}  // namespace detail

template <class Service>
int run(int argc, char** argv, const Edge& edge = {}) {
  return detail::run_new(argc, argv, &detail::make_participant<Service>, edge);
}

/// Runs the participant that `--participant` or QUADRILLE_PARTICIPANT names. Without either, it runs all of them, each
/// in a process of its own, and restarts one that crashes. `--help` shows how to give each its database.
template <class First, class Second, class... Others>
int run(int argc, char** argv) {
  return detail::run_several(argc, argv,
                             {detail::runnable<First>(), detail::runnable<Second>(), detail::runnable<Others>()...});
}

}  // namespace quadrille
