#include "operations/erasure/personal_values.hpp"

#include "contract/personal.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "runtime/steps/erased.hpp"

#include <google/protobuf/text_format.h>
#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <cctype>

namespace quadrille::erasure {
namespace {

namespace pb = google::protobuf;

/// Strings as they are, and everything else in text format.
std::vector<std::string> values_in(const pb::Message& message, const pb::FieldDescriptor& field) {
  const auto& reflection = *message.GetReflection();
  const bool repeated = field.is_repeated();
  std::vector<std::string> values(repeated ? reflection.FieldSize(message, &field) : 1);
  int index = 0;
  for (auto& value : values) {
    if (field.cpp_type() != pb::FieldDescriptor::CPPTYPE_STRING)
      pb::TextFormat::PrintFieldValueToString(message, &field, repeated ? index : -1, &value);
    else
      value = repeated ? reflection.GetRepeatedString(message, &field, index) : reflection.GetString(message, &field);
    ++index;
  }
  return values;
}

/// The other elements keep their order.
void erase_element(pb::Message& message, const pb::FieldDescriptor& field, int index) {
  const auto& reflection = *message.GetReflection();
  if (field.type() == pb::FieldDescriptor::TYPE_STRING)
    return reflection.SetRepeatedString(&message, &field, index, runtime::erased_text);
  for (int i = index + 1; i < reflection.FieldSize(message, &field); ++i)
    reflection.SwapElements(&message, &field, i - 1, i);
  reflection.RemoveLast(&message, &field);
}

/// A singular field stays present, so that a oneof keeps its case and a required field its value.
void erase_value(pb::Message& message, const pb::FieldDescriptor& field, int index) {
  const auto& reflection = *message.GetReflection();
  const bool is_text = field.type() == pb::FieldDescriptor::TYPE_STRING;
  if (field.is_repeated()) {
    erase_element(message, field, index);
  } else if (field.message_type() != nullptr) {
    reflection.MutableMessage(&message, &field)->Clear();
  } else if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING) {
    reflection.SetString(&message, &field, is_text ? runtime::erased_text : "");
  } else if (field.enum_type() != nullptr) {
    reflection.SetEnum(&message, &field, field.default_value_enum());
  } else if (!pb::TextFormat::ParseFieldValueFromString("0", &field, &message)) {
    reflection.ClearField(&message, &field);
  }
}

}  // namespace

Reference Reference::parse(const std::string& text) {
  const auto separator = text.find('=');
  if (separator == std::string::npos || separator == 0 || separator + 1 == text.size())
    throw Error(Disposition::stop, "a reference is FIELD=VALUE, such as customer_id=c-17, not '" + text + "'");
  return {text.substr(0, separator), text.substr(separator + 1)};
}

std::string Reference::search_bytes() const {
  return value.find_first_not_of("-0123456789") == std::string::npos ? "" : value;
}

bool Reference::occurs_in(const std::string& bytes) const {
  const auto in_word = [&](std::size_t place) {
    return place < bytes.size() && std::isalnum(static_cast<unsigned char>(bytes[place])) != 0;
  };
  for (auto at = bytes.find(value); at != std::string::npos; at = bytes.find(value, at + 1))
    if ((!in_word(at - 1) && !in_word(at + value.size())) ||
        (at > 0 && static_cast<unsigned char>(bytes[at - 1]) == value.size()))
      return true;
  return false;
}

void clear_guests(pb::Message& message, const std::string& reference_field) {
  const auto* own = message.GetDescriptor()->FindFieldByName(reference_field);
  const bool names_owner = own != nullptr && contract::use_of(*own).pii() == v1::Field::INDIRECT;
  const auto& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (field->is_repeated() || (names_owner && field != own))
      reflection.ClearField(&message, field);
    else
      clear_guests(*reflection.MutableMessage(&message, field), reference_field);
  }
}

std::set<v1::Field::Pii> marks_in(const pb::Descriptor* type) {
  std::set<v1::Field::Pii> marks;
  std::set<const pb::Descriptor*> seen{nullptr};
  for (std::vector left{type}; !left.empty();) {
    const auto* next = left.back();
    left.pop_back();
    if (!seen.insert(next).second) continue;
    for (int i = 0; i < next->field_count(); ++i) {
      const auto& field = *next->field(i);
      marks.insert(contract::is_personal(field) ? v1::Field::DIRECT : contract::use_of(field).pii());
      left.push_back(field.message_type());
    }
  }
  return marks;
}

PersonalValues::PersonalValues(const pb::DescriptorPool& pool, Reference reference, std::set<std::string> all)
    : pool_(pool), reference_(std::move(reference)), all_(std::move(all)) {}

const v1::Field& PersonalValues::marks_of(const ProtoField& field) {
  const auto [entry, is_new] = marks_.try_emplace(&field);
  if (is_new) {
    entry->second = contract::use_of(field);
    if (contract::is_personal(field)) entry->second.set_pii(v1::Field::DIRECT);
  }
  return entry->second;
}

bool PersonalValues::has_reference(const pb::Descriptor& type, bool needs_mark, std::set<const pb::Descriptor*>& seen) {
  if (!seen.insert(&type).second) return false;
  for (int i = 0; i < type.field_count(); ++i)
    if (const auto& field = *type.field(i);
        field.message_type() != nullptr
            ? has_reference(*field.message_type(), needs_mark, seen)
            : field.name() == reference_.field && (!needs_mark || marks_of(field).pii() == v1::Field::INDIRECT))
      return true;
  return false;
}

bool PersonalValues::can_refer(const std::string& type, bool needs_mark) {
  std::set<const pb::Descriptor*> seen;
  const auto* descriptor = pool_.FindMessageTypeByName(type);
  return descriptor != nullptr && has_reference(*descriptor, needs_mark, seen);
}

std::unique_ptr<pb::Message> PersonalValues::parse(const std::string& type, const std::string& payload) {
  const auto* descriptor = pool_.FindMessageTypeByName(type);
  if (descriptor == nullptr) return nullptr;
  std::unique_ptr<Proto> message(factory_.GetPrototype(descriptor)->New());
  return message->ParseFromString(payload) ? std::move(message) : nullptr;
}

void PersonalValues::walk(Proto& message, Owner owner, bool direct, const Visitor& visitor) {
  const auto& reflection = *message.GetReflection();
  std::vector<const ProtoField*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->name() != reference_.field || (visitor.needs_mark && marks_of(*field).pii() != v1::Field::INDIRECT))
      continue;
    const auto values = values_in(message, *field);
    const auto is_erased = [this](const std::string& value) { return all_.contains(reference_.field + "=" + value); };
    owner = std::ranges::all_of(values, is_erased) ? Owner::also_erased : Owner::other;
    if (std::ranges::count(values, reference_.value) > 0) owner = Owner::person;
    visitor.reference(owner);
  }
  for (const auto* field : fields) {
    const auto& marks = marks_of(*field);
    if (marks.pii() == v1::Field::INDIRECT && field->message_type() == nullptr) visitor.indirect(message, *field);
    const bool is_direct = marks.pii() == v1::Field::DIRECT || (direct && marks.pii() != v1::Field::INDIRECT);
    const auto* type = field->message_type();
    // The keys of a map and the parts of a well-known type, such as Any, cannot be erased one by one.
    if (type == nullptr || (is_direct && (field->is_map() || type->file()->package() == "google.protobuf"))) {
      if (is_direct && !marks.key()) visitor.value(message, *field, owner);
    } else if (field->is_repeated()) {
      for (int i = 0; i < reflection.FieldSize(message, field); ++i)
        walk(*reflection.MutableRepeatedMessage(&message, field, i), owner, is_direct, visitor);
    } else {
      walk(*reflection.MutableMessage(&message, field), owner, is_direct, visitor);
    }
  }
}

PersonalValues::Referred PersonalValues::referred_by(const std::string& type, const std::string& payload,
                                                     bool needs_mark) {
  Referred referred;
  const auto note = [&](Owner owner) { (owner == Owner::person ? referred.person : referred.others) = true; };
  if (const auto message = parse(type, payload))
    walk(*message, Owner::unknown, false, {.reference = note, .needs_mark = needs_mark});
  return referred;
}

PersonalValues::Referred PersonalValues::referred_by(const Event& event) {
  return referred_by(event.type, event.payload, true);
}

std::set<std::string> PersonalValues::references_in(const Event& event) {
  std::set<std::string> references;
  const auto note = [&](const Proto& holder, const ProtoField& field) {
    for (auto& value : values_in(holder, field))
      if (is_text(value)) references.insert(Reference{std::string(field.name()), std::move(value)}.text());
  };
  if (const auto message = parse(event.type, event.payload)) walk(*message, Owner::unknown, false, {.indirect = note});
  return references;
}

PersonalValues::Referred PersonalValues::referred_by_command(const std::string& type, const std::string& payload) {
  return referred_by(type, payload, false);
}

bool PersonalValues::has_unassigned_value(const Event& event) {
  bool found = false;
  const auto note = [&](Proto&, const ProtoField&, Owner owner) { found |= owner == Owner::unknown; };
  if (const auto message = parse(event.type, event.payload)) walk(*message, Owner::unknown, false, {.value = note});
  return found;
}

void PersonalValues::learn(const Event& event) {
  const auto message = parse(event.type, event.payload);
  if (!message) return;
  bool refers_to_person = false;
  std::set<std::string> unassigned;
  const auto note_reference = [&](Owner owner) { refers_to_person |= owner == Owner::person; };
  const auto note_value = [&](Proto& holder, const ProtoField& field, Owner owner) {
    for (const auto& value : values_in(holder, field)) {
      if (owner == Owner::other) of_others_.insert(value);
      if (owner == Owner::person) of_person_.insert(value);
      if (owner == Owner::unknown) unassigned.insert(value);
    }
  };
  walk(*message, Owner::unknown, false, {.reference = note_reference, .value = note_value});
  // Only the values beside the reference count. One in another event may be a copy of the person's erased value.
  if (refers_to_person && !unassigned.empty()) {
    sagas_with_unassigned_value_.insert(event.saga_id);
    for (const auto& value : unassigned) sagas_by_unassigned_value_[value].insert(event.saga_id);
  }
  clear_guests(*message, reference_.field);
  walk(*message, Owner::unknown, false, {.reference = [&](Owner) { sagas_with_owner_.insert(event.saga_id); }});
}

bool PersonalValues::is_only_a_guest(const std::string& saga_id) const {
  return sagas_with_unassigned_value_.contains(saga_id) && !sagas_with_owner_.contains(saga_id) && !is_claimed(saga_id);
}

bool PersonalValues::may_be_anothers(const std::string& value) const {
  if (of_others_.contains(value)) return true;
  const auto sagas = sagas_by_unassigned_value_.find(value);
  return !of_person_.contains(value) && sagas != sagas_by_unassigned_value_.end() &&
         std::ranges::any_of(sagas->second, [this](const std::string& id) { return is_only_a_guest(id); });
}

std::optional<std::string> PersonalValues::erased(const std::string& type, const std::string& payload) {
  const auto message = parse(type, payload);
  if (!message) return std::nullopt;
  const auto erase = [this](Proto& holder, const ProtoField& field, Owner owner) {
    if (owner != Owner::person && owner != Owner::unknown) return;
    const auto values = values_in(holder, field);
    for (auto index = values.size(); index-- > 0;) {
      const auto& value = values[index];
      if (owner == Owner::unknown && may_be_anothers(value)) continue;
      if (field.type() == ProtoField::TYPE_STRING && !value.empty() && value != runtime::erased_text)
        texts_.insert(value);
      erase_value(holder, field, static_cast<int>(index));
    }
  };
  walk(*message, Owner::unknown, false, {.value = erase});
  // A NaN differs from itself, so the bytes decide first.
  auto bytes = message->SerializeAsString();
  if (bytes == payload || pb::util::MessageDifferencer::Equals(*message, *parse(type, payload))) return std::nullopt;
  return bytes;
}

bool PersonalValues::has_text(const std::string& bytes) const {
  constexpr std::size_t shortest = 6;
  return std::ranges::any_of(texts_, [&](const std::string& text) {
    return text.size() >= shortest && bytes.find(text) != std::string::npos && !of_others_.contains(text);
  });
}

void PersonalValues::find_unmarked(const Proto& message, std::set<std::string>& found, bool is_marked) {
  const auto& reflection = *message.GetReflection();
  const auto& unknown = reflection.GetUnknownFields(message);
  for (int i = 0; i < unknown.field_count(); ++i)
    found.insert(std::string(message.GetTypeName()) + " is stored with a field " +
                 std::to_string(unknown.field(i).number()) + " that the contracts lack; add it with its mark");
  std::vector<const ProtoField*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    const bool marked = is_marked || marks_of(*field).pii() != v1::Field::PII_UNSPECIFIED;
    if (field->message_type() == nullptr) {
      if (!marked && std::ranges::any_of(values_in(message, *field), [this](auto& text) { return has_text(text); }))
        found.insert(std::string(field->full_name()) +
                     " has a copy of a value; mark it DIRECT, or NONE if the copy may stay");
    } else if (field->is_repeated()) {
      for (int i = 0; i < reflection.FieldSize(message, field); ++i)
        find_unmarked(reflection.GetRepeatedMessage(message, field, i), found, marked);
    } else {
      find_unmarked(reflection.GetMessage(message, field), found, marked);
    }
  }
}

std::optional<std::string> PersonalValues::erased(const Event& event) {
  return event.stream.category == "supervision" ? runtime::without_free_text(event) : erased(event.type, event.payload);
}

}  // namespace quadrille::erasure
