#include "replay/cases/descriptors.hpp"
#include "replay/cases/masked_text.hpp"
#include "stall.pb.h"

#include <gtest/gtest.h>

namespace {

TEST(MaskedRerun, HidesTheRecordedAndTheNewPersonalValues) {
  quadrille::casefile::v1::Case saga;
  *saga.mutable_header()->mutable_descriptors() =
      quadrille::cases::descriptors_of(*stall::Address::descriptor()->file());
  stall::Address address;
  address.set_country("Ireland");
  address.set_street("1 \"Elm\" Street");
  saga.add_event()->set_type("stall.Address");
  saga.mutable_event(0)->set_payload(address.SerializeAsString());
  quadrille::casefile::v1::Report report;
  auto& said = *report.add_run()->add_said();
  said.set_type("stall.Address");
  said.set_json(R"({"street": "2 Oak Road", "floor": 3})");

  const std::string text = R"(no 1 "Elm" Street in Ireland; street: "1 \"Elm\" Street" -> "2 Oak Road")";
  EXPECT_EQ(quadrille::cases::without_personal(text, saga, report),
            R"-(no (personal) in Ireland; street: "(personal)" -> "(personal)")-");
}

}  // namespace
