#include "orchestrated/parcels.hpp"

namespace orchestrated::parcels {

v1::BookOutcome ParcelsService::book(const checkout::v1::BookParcel& command, quadrille::Step& step,
                                     const Parcel& parcel) {
  if (parcel.booked) return step.already_recorded();
  v1::BookOutcome outcome;
  // The carrier gives the same code for the same key, however often it is asked.
  outcome.mutable_booked()->set_tracking_code("Q-" + command.command_key().substr(0, command.command_key().find(':')));
  return outcome;
}

}  // namespace orchestrated::parcels
