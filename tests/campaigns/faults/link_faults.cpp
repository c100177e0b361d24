#include "campaigns/faults/faults.hpp"

#include <thread>

namespace quadrille::chaos {
namespace {

using State = support::TcpLink::State;

template <State state>
void nats(Scene& scene, std::mt19937_64& random) {
  auto& link = scene.to_nats(any_participant(random));
  link.set(state);
  std::this_thread::sleep_for(a_while(random));  // what is tested is this time
  link.set(State::open);
}

template <State state>
void postgres(Scene& scene, std::mt19937_64& random) {
  auto& link = scene.to_postgres(any_participant(random));
  link.set(state);
  std::this_thread::sleep_for(a_while(random));  // what is tested is this time
  link.set(State::open);
}

}  // namespace

std::vector<Fault> link_faults() {
  return {{"cut the way to NATS", nats<State::cut>},
          {"stall the way to NATS", nats<State::stalled>},
          {"slow way to NATS", nats<State::slow>},
          {"cut the way to PostgreSQL", postgres<State::cut>},
          {"stall the way to PostgreSQL", postgres<State::stalled>},
          {"slow way to PostgreSQL", postgres<State::slow>}};
}

}  // namespace quadrille::chaos
