#include "runtime/steps/personal_text.hpp"

#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

namespace quadrille::runtime {
namespace {

TEST(PersonalText, WhatAnAnyHoldsCountsAsPersonal) {
  google::protobuf::StringValue name;
  name.set_value("Ada");
  google::protobuf::Option option;  // of those that are everywhere the one with an Any
  option.set_name("patient");
  static_cast<void>(option.mutable_value()->PackFrom(name));
  EXPECT_EQ(without_personal("patient Ada is unknown", option), "patient (personal) is unknown");
  option.mutable_value()->set_type_url("type.googleapis.com/clinic.Unknown");
  EXPECT_EQ(without_personal("no such patient", option), "no such patient");
}

/// Of an Any, all that it holds.
template <class Value>
std::string without(const std::string& text, const Value& value) {
  google::protobuf::Option option;
  static_cast<void>(option.mutable_value()->PackFrom(value));
  return without_personal(text, option);
}

TEST(PersonalText, NumbersArePersonalWhereTheyStandByThemselves) {
  google::protobuf::UInt64Value phone;
  phone.set_value(491701234567);
  EXPECT_EQ(without("phone 491701234567, +491701234567.", phone), "phone (personal), +(personal).");
  EXPECT_EQ(without("order 4917012345678 of 1491701234567", phone), "order 4917012345678 of 1491701234567");
  google::protobuf::DoubleValue latitude;
  latitude.set_value(-52.520008);
  EXPECT_EQ(without("nobody lives at -52.520008", latitude), "nobody lives at (personal)");
}

TEST(PersonalText, ShortNumbersCannotBeToldFromOthers) {
  google::protobuf::Int32Value number;
  number.set_value(404);
  EXPECT_EQ(without("the answer was 404", number), "the answer was 404");
  number.set_value(4711);
  EXPECT_EQ(without("wrong PIN 4711", number), "wrong PIN (personal)");
}

}  // namespace
}  // namespace quadrille::runtime
