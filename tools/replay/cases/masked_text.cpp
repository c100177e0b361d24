#include "replay/cases/masked_text.hpp"

#include "replay/cases/descriptors.hpp"
#include "runtime/steps/personal_text.hpp"

#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>

namespace quadrille::cases {

std::string without_personal(std::string text, const casefile::v1::Case& saga, const casefile::v1::Report& report) {
  const auto pool = pool_of(saga);
  google::protobuf::DynamicMessageFactory factory;
  const auto hide = [&](const std::string& type_name, const auto& fill) {
    const auto* type = pool->FindMessageTypeByName(type_name);
    if (type == nullptr) return;
    const std::unique_ptr<google::protobuf::Message> message(factory.GetPrototype(type)->New());
    fill(*message);
    text = runtime::without_personal(std::move(text), *message);
  };
  const auto hide_said = [&](const casefile::v1::Said& said) {
    google::protobuf::util::JsonParseOptions options;
    options.ignore_unknown_fields = true;  // the program may be newer than the recording
    hide(said.type(), [&](auto& message) {
      static_cast<void>(google::protobuf::util::JsonStringToMessage(said.json(), &message, options));
    });
  };
  for (const auto& event : saga.event())
    hide(event.type(), [&](auto& message) { static_cast<void>(message.ParseFromString(event.payload())); });
  for (const auto& run : report.run()) {
    hide_said(run.trigger());
    for (const auto& said : run.said()) hide_said(said);
  }
  return text;
}

}  // namespace quadrille::cases
