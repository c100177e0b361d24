// A webhook is read as its sender meant it, or is refused.
#include "contract/external_json.hpp"
#include "core/strict_json.hpp"
#include "support/webhook_command.hpp"

#include <gmock/gmock.h>

namespace quadrille::runtime {
namespace {

void expect_webhook(const std::string& body, const std::string& fields) try {
  EXPECT_EQ(support::read_webhook(body)->DebugString(), support::webhook_command(fields)->DebugString()) << body;
} catch (const JsonError& error) {
  ADD_FAILURE() << body << ": " << error.what();
}

void expect_refused_webhook(const std::string& body, const std::string& cause) {
  EXPECT_THAT([&] { support::read_webhook(body); }, ::testing::ThrowsMessage<JsonError>(::testing::HasSubstr(cause)))
      << body;
}

TEST(WebhookFields, AJsonNamePrecedesTheNameOfAnyField) {
  expect_webhook(R"({"order_id": "theirs", "reference_id": "ours"})", "order_id: 'ours'");
  expect_webhook(R"({"order_id": "theirs", "reference_id": null})", "");
  expect_webhook(R"({"order_id": "ours", "isLive": true})", "order_id: 'ours' is_live: true");
  expect_webhook(R"({"id": 7})", "their_id: 7");
  expect_webhook("id=7&own_id=a", "id: 'a' their_id: 7");
  expect_webhook("total=5&gross=", "");
  expect_webhook("extra.code=7", "code: '7'");
}

TEST(ImportedFields, AnUnknownEnumNameIsNotTheFirstValue) {
  const auto event = support::webhook_command();
  contract::read_external_json({{"kinds", {"PREPAID", "CREDIT"}}}, "", *event);
  EXPECT_EQ(event->ShortDebugString(), "kinds: -1 kinds: CARD_KIND_CREDIT");
}

TEST(WebhookFields, AnEnumNeedsNoPrefix) {
  for (const std::string name :
       {"RESULT_ON_HOLD", "result_on_hold", "ON_HOLD", "on-hold", "on.hold", " OnHold ", "2"}) {
    expect_webhook("result=" + name, "result: RESULT_ON_HOLD");
    expect_webhook(R"({"parts": [{"result": ")" + name + "\"}]}", "parts { result: RESULT_ON_HOLD }");
  }
  expect_webhook("kinds=credit&kinds=Debit", "kinds: [CARD_KIND_CREDIT, CARD_KIND_DEBIT]");
}

TEST(WebhookFields, AnUnknownEnumNameNeverGetsAMeaning) {
  expect_webhook("result=hold", "");
  expect_webhook(R"({"kinds": [""]})", "kinds: CARD_KIND_DEBIT");  // an empty text stands for the default
  expect_webhook("fraud=stolen_identity", "fraud: -1");            // and not FRAUD_NONE
  expect_webhook("kinds=prepaid&kinds=credit", "kinds: [-1, CARD_KIND_CREDIT]");
  expect_webhook(R"({"parts": [{"kinds": ["prepaid"]}]})", "parts { kinds: -1 }");
  expect_webhook(R"({"verdict": "held", "verdicts": {"a": "held", "b": "failed"}})",
                 "verdict: -2 verdicts { key: 'a' value: -2 } verdicts { key: 'b' value: FAILED }");
}

TEST(WebhookFields, AProto2EnumCannotHoldAnUnknownNameThatWouldReadAsPaid) {
  expect_webhook(R"({"older": {"state": "failed", "cause": "new"}})",
                 "older { state: OLD_FAILED cause: CAUSE_UNKNOWN }");
  expect_refused_webhook(R"({"older": {"state": "held"}})", "field state has a value that its proto2 enum lacks");
}

TEST(WebhookFields, NumberedMembersFillARepeatedFieldInOrder) {
  expect_webhook("tags[10]=c&tags[2]=b&tags[1]=a", "tags: ['a', 'b', 'c']");
  expect_webhook("parts[0][tags]=a&parts[0][gross]=&parts[1][parts][0][id]=1",
                 "parts { tags: 'a' } parts { parts { their_id: 1 } }");
  expect_webhook(R"({"parts": {"3": {"gross": 1}}})", "parts { total: 1 }");
  expect_webhook(R"({"parts": {}, "tags": null})", "");
  expect_webhook("parts[gross]=1&notes[0]=a&other[][x]=1", "parts { total: 1 } notes { key: '0' value: 'a' }");
}

TEST(WebhookFields, AValueOfAnotherShapeIsRefused) {
  expect_refused_webhook("parts[][gross]=1&parts[][gross]=2", "a[0][b]=1");
  expect_refused_webhook("part[0][gross]=1", "a repeated field");
  expect_refused_webhook("parts[first][gross]=1", "field parts must be an array");
  expect_refused_webhook(R"({"parts": {"data": [{"gross": 1}]}})", "field parts must be an array");
  expect_refused_webhook("gross=1.50", "whole number");
  expect_refused_webhook("is_live=perhaps", "");
}

TEST(WebhookPlaces, IncludeTheElementsOfAFormAndNamesWithDots) {
  const auto form = support::webhook_request("items[10][id]=b&items[9][id]=a");
  EXPECT_THAT(WebhookBody(form).indexes_at("items"), ::testing::Optional(::testing::ElementsAre(9, 10)));
  EXPECT_EQ(WebhookBody(form).text_at("items.10.id"), "b");
  EXPECT_EQ(WebhookBody(support::webhook_request(R"({"extra": {"shop.id": 7}})")).text_at("extra.shop.id"), "7");
}

}  // namespace
}  // namespace quadrille::runtime
