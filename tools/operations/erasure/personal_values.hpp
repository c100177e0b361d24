#pragma once

#include "operations/erasure/reference.hpp"
#include "quadrille/v1/options.pb.h"

#include <google/protobuf/dynamic_message.h>

#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace quadrille::erasure {

/// Where values are in a message: field numbers, with list indexes and map keys, such as `5[0].2`. They are stored.
using Places = std::set<std::string>;

/// A DIRECT value that is not empty, zero or erased.
struct PersonalValue {
  std::string place;
  std::string field;    ///< its full name
  std::string content;  ///< a string as it is, and anything else in text format
  bool is_string = false;
  References references;  ///< of the nearest enclosing message that has any

  /// True for a string that is too long to be often equal to another by chance.
  [[nodiscard]] bool is_distinctive() const {
    constexpr std::size_t shortest = 6;
    return is_string && content.size() >= shortest;
  }
  /// Equal for a value and its copies. A number is a copy only in a field of the same name.
  [[nodiscard]] std::string identity() const {
    return (is_string ? "" : field.substr(field.rfind('.') + 1)) + "=" + content;
  }
};

struct Contents {
  References references;  ///< at any depth
  References top_level;   ///< of the message itself
  std::vector<PersonalValue> values;
};

/// True if the bytes contain one of the texts.
[[nodiscard]] bool has_text(const std::string& bytes, const std::set<std::string>& texts);

/// The marks of personal data on the type's fields, at any depth. The type may be null.
[[nodiscard]] std::set<v1::Field::Pii> marks_in(const google::protobuf::Descriptor* type);

/// The full names of the INDIRECT message fields in the type that do not tell which of their parts is the reference.
[[nodiscard]] std::set<std::string> unreadable_references(const google::protobuf::Descriptor* type);

/// Reads and erases the marked fields of messages. It does not decide whose they are.
class PersonalValues {
 public:
  explicit PersonalValues(const google::protobuf::DescriptorPool& pool) : pool_(pool) {}

  /// True if the type has the field at any depth. A command need not mark it.
  [[nodiscard]] bool can_refer(const std::string& type, const std::string& field, bool needs_mark = true);
  /// Null if the contracts lack the type, or the payload does not fit it.
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> parse(const std::string& type, const std::string& payload);
  /// Empty if the payload cannot be read. The `unmarked` fields count as references too.
  [[nodiscard]] Contents read(const std::string& type, const std::string& payload,
                              const std::set<std::string>& unmarked = {});
  /// Empty if nothing changes, or the payload cannot be read. It needs no marks, and moves no element of a list.
  [[nodiscard]] std::optional<std::string> erased(const std::string& type, const std::string& payload,
                                                  const Places& places);
  /// Adds a sentence for each unmarked field with one of the texts, and each field that the contracts lack.
  void find_unmarked(const google::protobuf::Message& message, const std::set<std::string>& texts,
                     std::set<std::string>& found, bool is_marked = false);

 private:
  using Proto = google::protobuf::Message;
  using ProtoField = google::protobuf::FieldDescriptor;
  /// What a message inherits from those around it.
  struct Enclosing {
    std::string place;
    References references;
    bool is_direct = false;
  };

  const v1::Field& marks_of(const ProtoField& field);
  References references_in(const Proto& message, const std::set<std::string>& unmarked, bool is_nested);
  void walk(const Proto& message, Enclosing enclosing, const std::set<std::string>& unmarked, Contents& contents);

  const google::protobuf::DescriptorPool& pool_;
  google::protobuf::DynamicMessageFactory factory_;
  std::map<const ProtoField*, v1::Field> marks_;
};

}  // namespace quadrille::erasure
