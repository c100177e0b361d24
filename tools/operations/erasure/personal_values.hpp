#pragma once

#include "core/event.hpp"
#include "quadrille/v1/options.pb.h"

#include <google/protobuf/dynamic_message.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace quadrille::erasure {

/// Identifies a person by the value of a field that the contracts mark as INDIRECT.
struct Reference {
  std::string field;
  std::string value;

  /// Reads FIELD=VALUE. Throws Error(stop) if a part is missing.
  [[nodiscard]] static Reference parse(const std::string& text);
  [[nodiscard]] std::string text() const { return field + "=" + value; }
  /// Bytes that every Protobuf message with this reference contains. Empty for a number, which may be binary.
  [[nodiscard]] std::string search_bytes() const;
  /// True if bytes of unknown format hold the value, as a whole word or as a Protobuf string.
  [[nodiscard]] bool occurs_in(const std::string& bytes) const;
};

/// Removes the messages in which the reference field names a guest, and not the owner of the whole: those in lists, and
/// those inside a message that has this field itself.
void clear_guests(google::protobuf::Message& message, const std::string& reference_field);

/// The marks of personal data on the type's fields, at any depth. The type may be null.
[[nodiscard]] std::set<v1::Field::Pii> marks_in(const google::protobuf::Descriptor* type);

/// Finds and erases the DIRECT values of one person in the messages of that person's sagas. A value belongs to whom the
/// nearest enclosing message refers. Without such a reference it is this person's, unless it is known as another's,
/// or stands in an event that names the person only as a guest.
class PersonalValues {
 public:
  /// `all` has everybody who is erased at the same time, as FIELD=VALUE. Sharing a value with them does not keep it.
  PersonalValues(const google::protobuf::DescriptorPool& pool, Reference reference, std::set<std::string> all = {});

  [[nodiscard]] const Reference& reference() const { return reference_; }
  /// True if the type has the reference field at any depth. A command need not mark it.
  [[nodiscard]] bool can_refer(const std::string& type, bool needs_mark = true);

  struct Referred {
    bool person = false;
    bool others = false;
  };
  [[nodiscard]] Referred referred_by(const Event& event);
  /// All references of the event, to anybody, as FIELD=VALUE.
  [[nodiscard]] std::set<std::string> references_in(const Event& event);
  /// A command need not mark the reference field.
  [[nodiscard]] Referred referred_by_command(const std::string& type, const std::string& payload);
  /// True if the event has a DIRECT value that no enclosing message with the reference field assigns to anybody.
  [[nodiscard]] bool has_unassigned_value(const Event& event);

  /// The values without a reference in this saga are the person's, even if its events name them only as a guest.
  void claim(const std::string& saga_id) { claimed_.insert(saga_id); }
  [[nodiscard]] bool is_claimed(const std::string& saga_id) const { return claimed_.contains(saga_id); }
  /// True if the saga is not claimed and names only guests, and a learned event has both the person's
  /// reference and a value without one.
  [[nodiscard]] bool is_only_a_guest(const std::string& saga_id) const;

  /// Notes whose values the event has. Call it for all events of the sagas before erasing any.
  void learn(const Event& event);
  /// Empty if nothing is left to erase, or the payload cannot be read.
  [[nodiscard]] std::optional<std::string> erased(const std::string& type, const std::string& payload);
  /// The same for any event, also one of supervision.
  [[nodiscard]] std::optional<std::string> erased(const Event& event);
  /// Null if the contracts lack the type, or the payload does not fit it.
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> parse(const std::string& type, const std::string& payload);

  /// The person's texts that erased() has removed so far.
  [[nodiscard]] const std::set<std::string>& texts() const { return texts_; }
  /// True if the bytes contain one of these texts that is too long to occur by chance, and is not also another's.
  [[nodiscard]] bool has_text(const std::string& bytes) const;
  /// Adds a sentence for each place in which erased() would leave a value: an unmarked field with one of the texts, or
  /// a field that the contracts lack.
  void find_unmarked(const google::protobuf::Message& message, std::set<std::string>& found, bool is_marked = false);

 private:
  enum class Owner : std::uint8_t { unknown, person, also_erased, other };
  using Proto = google::protobuf::Message;
  using ProtoField = google::protobuf::FieldDescriptor;
  struct Visitor {
    std::function<void(Owner)> reference = [](Owner) {};
    std::function<void(Proto&, const ProtoField&, Owner)> value = [](Proto&, const ProtoField&, Owner) {};
    std::function<void(const Proto&, const ProtoField&)> indirect = [](const Proto&, const ProtoField&) {};
    bool needs_mark = true;
  };

  const v1::Field& marks_of(const ProtoField& field);
  bool has_reference(const google::protobuf::Descriptor& type, bool needs_mark,
                     std::set<const google::protobuf::Descriptor*>& seen);
  Referred referred_by(const std::string& type, const std::string& payload, bool needs_mark);
  [[nodiscard]] bool may_be_anothers(const std::string& value) const;
  void walk(Proto& message, Owner owner, bool direct, const Visitor& visitor);

  const google::protobuf::DescriptorPool& pool_;
  const Reference reference_;
  const std::set<std::string> all_;
  google::protobuf::DynamicMessageFactory factory_;
  std::map<const ProtoField*, v1::Field> marks_;
  std::set<std::string> of_others_;
  std::set<std::string> of_person_;
  std::map<std::string, std::set<std::string>> sagas_by_unassigned_value_;
  std::set<std::string> sagas_with_unassigned_value_;
  std::set<std::string> sagas_with_owner_;
  std::set<std::string> claimed_;
  std::set<std::string> texts_;
};

}  // namespace quadrille::erasure
