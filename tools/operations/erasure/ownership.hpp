#pragma once

#include "core/clock.hpp"
#include "operations/erasure/personal_values.hpp"

/// Decides whose a DIRECT value is. "Whose values" in data.md states the rules.
namespace quadrille::erasure {

/// What these rules need to know of an event.
struct PersonalEvent {
  std::string id;
  std::string type;
  std::string saga_id;
  std::string aggregate;  ///< unique across all databases
  std::uint64_t version = 0;
  TimePoint recorded_at;
  bool starts_saga = false;
  bool is_shared = false;
  bool is_imported = false;
  Contents contents;
  Places in_question{};  ///< left undecided by an earlier pass
};

/// Stands among the references of a saga if its first event or its command has this field at the top level. The saga
/// is then about that person, whereas any other reference may be that of a guest. Stored: never rename.
[[nodiscard]] inline std::string owner_mark(const std::string& field) { return "(owner)=" + field; }
[[nodiscard]] inline bool is_owner_mark(const std::string& text) { return text.starts_with(owner_mark("")); }
/// The references of a command or of a saga's first event, with their owner marks.
[[nodiscard]] References with_owner_marks(const Contents& contents);

/// Whom sagas and aggregates refer to. An aggregate has the references of its sagas, except of those that only pass
/// through a shared one. A saga without an owner continues its aggregates, and has their references.
class Referents {
 public:
  /// If `people` is not empty, all other values of a field are kept as one.
  explicit Referents(References people = {}) : people_(std::move(people)) {}

  void add(const PersonalEvent& event);
  void add_to_saga(const std::string& saga_id, const References& references);
  void add_to_aggregate(const std::string& aggregate, const References& references);
  /// Call it after the last addition, and before reading.
  void resolve();

  [[nodiscard]] const References& of_saga(const std::string& saga_id) const;
  [[nodiscard]] const References& of_aggregate(const std::string& aggregate) const;

 private:
  struct Link {
    bool continues = false;  ///< the saga does more than open a shared aggregate in passing
    bool opens = false;
    bool is_shared = false;
  };
  void merge(References& into, const References& references) const;

  References people_;
  std::map<std::string, References> own_;  ///< by saga id
  std::map<std::string, References> sagas_;
  std::map<std::string, References> aggregates_;
  std::map<std::pair<std::string, std::string>, Link> links_;  ///< by saga id and aggregate
};

enum class Verdict : std::uint8_t { keep, undecided, erase };
/// By event id, in the order of the event's values.
using Verdicts = std::map<std::string, std::vector<Verdict>>;

/// Who is erased.
struct ErasedPerson {
  std::string reference;
  References together_with;  ///< all references of the command, including this one

  /// True if a value with these references is certainly not this person's.
  [[nodiscard]] bool excludes(const References& references) const {
    return name_another(references, reference) && !name_any(references, together_with);
  }
};

/// Judges the values of whole sagas. Nothing stays undecided in a `claimed` saga.
[[nodiscard]] Verdicts judge(const std::vector<PersonalEvent>& events, const Referents& referents,
                             const ErasedPerson& person, const std::set<std::string>& claimed);

}  // namespace quadrille::erasure
