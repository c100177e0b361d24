// The snippets of reference/orchestrator.md and reference/debugger.md compile and do what the pages state.
#include "patterns/holiday.hpp"
#include "quadrille/fields.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

#include <string>

namespace holiday {
namespace {

struct ComputingAgency : steps::Agency {
  [[nodiscard]] BookFlight command_flight(const Trip& trip) const override {
    BookFlight command;
    command.set_city(trip.city() == "potsdam" ? "berlin" : trip.city());
    return command;
  }
  void fold_flight(const FlightOutcome& reply, Trip& trip) const override {
    if (reply.has_booked()) trip.set_ticket("air/" + reply.booked().ticket());
  }
};

struct Seat {
  bool booked = false;
  std::string ticket;

  void describe(quadrille::Fields& fields) const { fields.add("booked", booked).add("ticket", ticket); }
};
static_assert(quadrille::Describable<Seat>);

TEST(ManualExamples, OrchestratorComputesACommand) {
  using quadrille::testing::message;
  quadrille::testing::Choreography travel;
  travel.add<ComputingAgency>().add<Hotel>().add<Airline>();
  travel.resource("hotel", "potsdam", 1).resource("airline", "berlin", 1);
  const auto saga = travel.when(message<BookTrip>("trip_id: '1' city: 'potsdam'"));
  travel.expect_state(saga, quadrille::testing::SagaState::completed);
  EXPECT_EQ(travel.free("airline", "berlin"), 0);
}

TEST(ManualExamples, OrchestratorComputesItsDataFromAReply) {
  Trip trip;
  ComputingAgency().fold_flight(quadrille::testing::message<FlightOutcome>("booked { ticket: '7' }"), trip);
  EXPECT_EQ(trip.ticket(), "air/7");
}

}  // namespace
}  // namespace holiday
