#include "replay/cases/redact.hpp"

#include "local_servers/embedded/child_process.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/description.hpp"
#include "replay/personal.hpp"
#include "replay/stepper.hpp"
#include "replay/stream_history.hpp"
#include "unit/rerun/parsed.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>
#include <gtest/gtest.h>

#include <fstream>
#include <regex>
#include <sstream>

namespace quadrille::cases {
namespace {

/// A contract with personal data, which the shop has none of.
constexpr const char* patient_events = R"(syntax = "proto3";
package clinic;
import "google/protobuf/any.proto";
import "quadrille/v1/options.proto";
option (quadrille.v1.stream) = { context: "patient" };
message Contact { string mail = 1 [(quadrille.v1.field).pii = DIRECT]; string ward = 2; }
message Admitted {
  option (quadrille.v1.event) = {};
  string case_id = 1 [(quadrille.v1.field).key = true];
  string name = 2 [(quadrille.v1.field).pii = DIRECT];
  repeated Contact contact = 3;
  uint32 age = 4 [(quadrille.v1.field).pii = DIRECT];
  google.protobuf.Any other = 5;
  map<string, google.protobuf.Any> more = 6;
  google.protobuf.Any ward = 7 [(quadrille.v1.field).pii = NONE];
}
)";

class Redact : public ::testing::Test {
 protected:
  static std::unique_ptr<checker::Contracts> contracts_of(const std::string& text) {
    const embedded::TemporaryFolder folder;
    std::ofstream(folder.path() / "patient_events.proto") << text;
    return std::make_unique<checker::Contracts>(std::vector{folder.path()}, std::vector{folder.path()});
  }

  [[nodiscard]] std::unique_ptr<google::protobuf::Message> message(const google::protobuf::DescriptorPool& pool,
                                                                   const std::string& payload) {
    std::unique_ptr<google::protobuf::Message> made(
        factory_.GetPrototype(pool.FindMessageTypeByName("clinic.Admitted"))->New());
    EXPECT_TRUE(made->ParseFromString(payload));
    return made;
  }

  std::unique_ptr<checker::Contracts> contracts_ = contracts_of(patient_events);
  google::protobuf::DynamicMessageFactory factory_;
};

TEST_F(Redact, ReplacesDirectPersonalDataByPseudonymsAndLeavesTheRest) {
  ASSERT_TRUE(contracts_->reading().faults.empty()) << contracts_->reading().faults.front().what;
  casefile::v1::Case one;
  auto& event = *one.add_event();
  event.set_type("clinic.Admitted");
  // case_id "c", name "Ada", contact { mail "Ada", ward "west" }, age 36
  event.set_payload(
      std::string("\x0a\x01"
                  "c\x12\x03"
                  "Ada\x1a\x0b\x0a\x03"
                  "Ada\x12\x04west\x20\x24"
                  "\x2a\x05\x12\x03"  // other { value "Ada" }
                  "Ada"));
  describe(one, *contracts_);
  const auto pool = pool_of(one);
  redact(one, *pool);
  const auto text = message(*pool, one.event(0).payload())->ShortDebugString();
  EXPECT_EQ(text.find("Ada"), std::string::npos) << text;
  EXPECT_EQ(text.find("age"), std::string::npos) << text;
  EXPECT_NE(text.find("ward: \"west\""), std::string::npos) << text;
  EXPECT_NE(text.find("case_id: \"c\""), std::string::npos) << text;
  const auto name = text.find("redacted-");
  ASSERT_NE(name, std::string::npos);
  EXPECT_NE(text.find(text.substr(name, 21), name + 21), std::string::npos) << "the same value, the same pseudonym";
  EXPECT_EQ(one.header().personal_data(), casefile::v1::REDACTED);
}

TEST_F(Redact, LeavesOutWhatNoDescriptorDescribes) {
  casefile::v1::Case one;
  one.add_event()->set_type("clinic.Unknown");
  one.mutable_event(0)->set_payload("Ada");
  describe(one, *contracts_);
  redact(one, *pool_of(one));
  EXPECT_TRUE(one.event(0).payload().empty());
  EXPECT_TRUE(one.event(0).left_out());
}

TEST_F(Redact, HidesItWhereAPayloadIsShown) {
  auto payload = nlohmann::ordered_json::parse(
      R"({"case_id": "c-1", "name": "Ada", "contact": [{"mail": "ada@example.org", "ward": "7"}], "age": 36,
          "other": {"@type": "x/clinic.Name", "name": "Ada"}, "more": {"a": {"@type": "x/clinic.Name", "name": "Ada"}},
          "ward": {"@type": "x/clinic.Ward", "number": 7}})");
  replay::hide_personal(payload, "clinic.Admitted", contracts_->pool());
  const auto* hidden = "(personal)";
  const nlohmann::ordered_json left{{"case_id", "c-1"},
                                    {"name", hidden},
                                    {"contact", {{{"mail", hidden}, {"ward", "7"}}}},
                                    {"age", hidden},
                                    {"other", hidden},
                                    {"more", {{"a", hidden}}},
                                    {"ward", {{"@type", "x/clinic.Ward"}, {"number", 7}}}};
  EXPECT_EQ(payload, left);
  nlohmann::ordered_json unknown{{"undecoded", "no contract given declares clinic.Gone"}, {"bytes", "QWRh"}};
  replay::hide_personal(unknown, "clinic.Gone", contracts_->pool());
  EXPECT_FALSE(unknown.contains("bytes")) << "nothing says what is personal in them";
}

TEST_F(Redact, HidesRawBytesAndWhatItCannotDecode) {
  const auto shown = [&](const std::string& json, const std::string& type = "clinic.Admitted") {
    auto payload = nlohmann::ordered_json::parse(json);
    replay::hide_personal(payload, type, contracts_->pool());
    return payload.dump();
  };
  EXPECT_EQ(shown("null"), "null");
  EXPECT_EQ(shown("null", "clinic.Gone"), "null");
  EXPECT_EQ(shown(R"({"name":"Ada"})", "clinic.Gone"), R"({"undecoded":"no known contract declares clinic.Gone"})");
  EXPECT_EQ(shown(R"({"undecoded":"damaged","bytes":"QWRh"})"), R"({"undecoded":"damaged"})");
  EXPECT_EQ(shown(R"({"@bytes":"QWRh"})"), R"x({"@bytes":"(personal)"})x");
  EXPECT_EQ(shown(R"({"contact":[{"@bytes":"QWRh"},{"mail":"a"},7],"ward":{"@bytes":"Nw=="}})"),
            R"x({"contact":[{"@bytes":"(personal)"},{"mail":"(personal)"},7],"ward":{"@bytes":"Nw=="}})x");
}

TEST_F(Redact, FollowsANewerContractIntoMapsAndSingleMessages) {
  const auto with = [](const std::string& fields, const std::string& mark) {
    const auto text = std::regex_replace(patient_events, std::regex("uint32 age.*"), fields);
    return contracts_of(std::regex_replace(text, std::regex("string ward = 2"), "$&" + mark));
  };
  const std::string fields = "Contact next = 8; map<string, Contact> kin = 9;";
  const auto then = with(fields, "");
  const auto shown = [&](const std::string& fields_today) {
    auto payload = nlohmann::ordered_json::parse(
        R"({"next":{"mail":"a","ward":"1"},"kin":{"x":{"mail":"b"},"y":{"ward":"2"}}})");
    const auto today = with(fields_today, " [(quadrille.v1.field).pii = DIRECT]");
    replay::hide_personal(payload, "clinic.Admitted", then->pool(), &today->pool());
    return std::regex_replace(payload.dump(), std::regex(R"x("\(personal\)")x"), "*");
  };
  EXPECT_EQ(shown(fields), R"({"next":{"mail":*,"ward":*},"kin":{"x":{"mail":*},"y":{"ward":*}}})");
  for (const auto* other : {"", "string next = 8; Contact kin = 9;"})
    EXPECT_EQ(shown(other), R"({"next":{"mail":*,"ward":"1"},"kin":{"x":{"mail":*},"y":{"ward":"2"}}})") << other;
}

TEST_F(Redact, HidesAnEventsValuesInATextOrElseTheWholeText) {
  const auto shown = [&](const std::string& type, const std::string& payload) {
    Event event;
    event.type = type;
    event.payload = payload;
    return replay::without_personal_values("no bed for Grace in c-17", event, contracts_->pool());
  };
  EXPECT_EQ(shown("clinic.Admitted", "\n\4c-17\22\5Grace"), "no bed for (personal) in c-17");
  EXPECT_EQ(shown("clinic.Admitted", "\22\7Grace"), "");
  EXPECT_EQ(shown("clinic.Gone", "\22\5Grace"), "");
}

TEST_F(Redact, HidesAResourcesNameOnlyIfItMayComeFromPersonalData) {
  const auto left = [&](const std::string& events, const std::string& record) {
    auto one = parsed<casefile::v1::Case>(events + " header { state {} step_record { key: 'k' " + record +
                                          " effect { function: 'release' argument: ['till', '5'] } } }");
    redact(one, contracts_->pool());
    EXPECT_EQ(one.header().state_size(), 0);
    const auto& after = one.header().step_record(0);
    EXPECT_FALSE(after.has_command());
    const auto& use = *after.effect().rbegin();
    return after.key().substr(0, 8) + " " + use.argument(0) + " " + use.argument(1);
  };
  const std::string plain = R"(event { type: 'clinic.Admitted' payload: '\n\001c' })";
  const std::string named = R"(type: 'clinic.Admitted' payload: '\022\003Ada' })";
  EXPECT_EQ(left(plain, "effect { function: 'sql' argument: ['DELETE', 'a'] }"), "k till 5");
  EXPECT_EQ(left(plain, "effect { function: 'sql' row {} }"), "k (redacted) 5");
  EXPECT_EQ(left(plain, "effect { function: 'outside' answer: 'a' }"), "k (redacted) 5");
  EXPECT_EQ(left(plain, "effect { function: 'outside' answer: 'a' exception: RETRY }"), "k till 5");
  EXPECT_EQ(left(plain, "command: 'a'"), "k (redacted) 5");
  EXPECT_EQ(left("event { " + named, ""), "redacted (redacted) 5");
  EXPECT_EQ(left("event { key: 'k' " + named, ""), "k (redacted) 5");
  EXPECT_EQ(left("event { type: 'clinic.Gone' }" + plain, ""), "redacted (redacted) 5");
}

TEST_F(Redact, LeavesAPersonalValueNowhereInACase) {
  const auto contracts = contracts_of(std::regex_replace(
      patient_events, std::regex("string case_id = 1 .*"),
      "string case_id = 1 [(quadrille.v1.field) = { key: true, pii: DIRECT }]; Contact next = 8;"
      "repeated string alias = 9 [(quadrille.v1.field).pii = DIRECT];"));
  auto one = parsed<casefile::v1::Case>(R"(
      event { id: 'a' type: 'clinic.Admitted' key: 'Grace' subject: 'Grace' payload: '\n\005Grace' '\032\007\n\005Grace'
              '\032\007\n\005Grace' '\102\007\n\005Grace' '\112\005Grace\112\005Grace' '\172\005Grace' }
      event { id: 'b' type: 'clinic.Admitted' payload: '\022\007Grace' }
      header { step_record { key: 'Grace' cause_id: 'a' edited_payload: '\022\005Grace' }
               step_record { cause_id: 'b' edited_payload: '\022\007Grace' error: 'refused'
                 effect { function: 'outside' argument: ['Grace', 'Grace'] error: 'Grace' response { header: 'Grace' } }
                 effect { function: 'sql' argument: ['SELECT', 'Grace'] row { cell { value: 'Grace' } } }
                 effect { function: 'timer' argument: 'Lapse' } } })");
  redact(one, contracts->pool());
  EXPECT_THAT(one.DebugString(), ::testing::Not(::testing::HasSubstr("Grace")));
  EXPECT_FALSE(one.event(0).left_out());
  EXPECT_TRUE(one.event(1).left_out());
  const auto& records = one.header().step_record();
  EXPECT_EQ(records[0].key(), one.event(0).key());
  EXPECT_THAT(records[0].edited_payload(), ::testing::EndsWith(one.event(0).key()));
  EXPECT_FALSE(records[1].has_edited_payload());
  EXPECT_EQ(records[1].effect(0).error(), "refused");
  EXPECT_THAT(records[1].effect(0).redacted_argument(), ::testing::ElementsAre(0, 1));
  EXPECT_FALSE(records[1].effect(0).redacted_result());
  EXPECT_TRUE(records[1].effect(1).redacted_result());
  EXPECT_EQ(records[1].effect(2).argument(0), "Lapse");
}

TEST_F(Redact, KeepsAnErrorOnlyForTheLatestAttemptOfAStepThatStillFails) {
  casefile::v1::Case one;
  const auto add = [&](const char* step, std::int64_t time, const char* error) {
    auto& record = *one.mutable_header()->add_step_record();
    record.set_step(step);
    record.set_time_us(time);
    record.set_error(error);
    record.add_effect()->set_error(error);
  };
  add("Admit", 1, "Ada has no bed");
  add("Admit", 2, "");
  add("Bill", 4, "the bank is closed");
  add("Bill", 3, "Ada has no account");
  redact(one, contracts_->pool());
  EXPECT_EQ(one.SerializeAsString().find("Ada"), std::string::npos);
  EXPECT_EQ(one.header().step_record(0).error(), "(redacted)");
  EXPECT_EQ(one.header().step_record(1).error(), "");
  EXPECT_EQ(one.header().step_record(2).error(), "the bank is closed");
}

TEST_F(Redact, HidesWhatANewerContractMarksUnderWhateverName) {
  const auto today = contracts_of(std::regex_replace(patient_events, std::regex("string ward = 2"),
                                                     "string department = 2 [(quadrille.v1.field).pii = DIRECT]"));
  ASSERT_TRUE(today->reading().faults.empty()) << today->reading().faults.front().what;
  auto payload = nlohmann::ordered_json::parse(
      R"({"case_id": "c-1", "name": "Ada", "contact": [{"mail": "ada@example.org", "ward": "7"}]})");
  replay::hide_personal(payload, "clinic.Admitted", contracts_->pool(), &today->pool());
  EXPECT_EQ(payload.dump(),
            R"x({"case_id":"c-1","name":"(personal)","contact":[{"mail":"(personal)","ward":"(personal)"}]})x");
}

TEST_F(Redact, HidesItWhereASagaOrAStreamIsReplayed) {
  Event event;
  event.id = "a";
  event.type = "clinic.Admitted";
  event.stream = {"patient", "c"};
  event.version = 1;
  event.payload = std::string(
      "\x0a\x01"
      "c\x12\x03"
      "Ada");
  for (const bool personal : {false, true}) {
    const auto& pool = contracts_->pool();
    std::istringstream commands("state\nevent\n");
    std::ostringstream told;
    casefile::v1::Case one;
    *one.add_event() = casefile::to_recorded(event);
    replay::Stepper(replay::describe_saga(one, pool, contracts_->reading().model, {.personal = personal}), {event},
                    pool, personal)
        .run(commands, told, false);
    told << replay::as_text(replay::history({event}, pool, personal)) << replay::standing({event}, pool, personal);
    EXPECT_EQ(told.str().find("(personal)") == std::string::npos, personal) << told.str();
    EXPECT_EQ(told.str().find("Ada") != std::string::npos, personal) << told.str();
  }
}

TEST_F(Redact, ReplacesAPersonalIntegerKeyByOneNumber) {
  const auto contracts = contracts_of(std::regex_replace(
      patient_events, std::regex("string case_id = 1 .*"),
      "int32 case_id = 1 [(quadrille.v1.field) = { key: true, pii: DIRECT }];"));
  casefile::v1::Case one;
  auto& event = *one.add_event();
  event.set_type("clinic.Admitted");
  event.set_key("7");
  event.set_payload("\x08\x07");
  redact(one, contracts->pool());
  const auto redacted = message(contracts->pool(), event.payload());
  const auto key = redacted->GetReflection()->GetInt32(*redacted, redacted->GetDescriptor()->field(0));
  EXPECT_EQ(event.key(), std::to_string(key));
  EXPECT_THAT(key, ::testing::AllOf(::testing::Gt(0), ::testing::Ne(7)));
}

}  // namespace
}  // namespace quadrille::cases
