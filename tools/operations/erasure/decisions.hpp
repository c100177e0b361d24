#pragma once

#include "operations/erasure/personal_values.hpp"
#include "operations/erasure/stored_rows.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "runtime/steps/hand.hpp"

namespace quadrille::erasure {

/// One pass of `quadrille erase` for one person.
struct Pass {
  std::string reference;  ///< FIELD=VALUE
  TimePoint until;        ///< later events and rows are not affected

  auto operator<=>(const Pass&) const = default;
};

/// What a pass has decided about one saga.
struct Decision {
  std::map<std::string, Places> events;  ///< the values to erase, for the id of each event that was judged
  References references;                 ///< in the saga's commands
  bool claimed = false;
  /// By saga id and event id. They stay in question after the erasure of the value that they may be a copy of.
  std::map<std::pair<std::string, std::string>, Places> undecided{};

  bool operator==(const Decision&) const = default;

  /// The parts for the ActTaken events of a participant that has recorded these events. Each fits into a message.
  [[nodiscard]] std::vector<v1::ActTaken::Erasure> parts(TimePoint until, const std::set<std::string>& ids) const;
};

/// The decisions of erasures. They are stored before a value is erased, and every store is erased by them alone. A
/// repeated command and a recovery therefore erase the same values, although the evidence is gone.
class Decisions {
 public:
  using Passes = std::map<Pass, Decision>;

  explicit Decisions(PersonalValues& values) : values_(values) {}

  /// Adds those in a database's audit trail, for these people or, without any, for everybody.
  void read(Store& store, const References& people = {});
  /// Adds that of an ActTaken event, and ignores other events.
  void read(const Event& event);
  void add(const std::string& saga_id, const Pass& pass, Decision decision);

  /// By saga id.
  [[nodiscard]] const std::map<std::string, Passes>& all() const { return sagas_; }
  [[nodiscard]] const Passes& of(const std::string& saga_id) const;
  /// Unless `only_judged`, an event that a pass has not seen loses all values that do not refer to somebody else.
  [[nodiscard]] Places places_in(const Event& event, bool only_judged = false) const;
  /// The payload without the erased values. Empty if it has none of them.
  [[nodiscard]] std::optional<std::string> erased(const Event& event) const;

  /// Adds an audit row for each of the sagas that has none of this pass. Returns false if there was no such saga.
  bool audit(Transaction& transaction, const std::string& participant, const Pass& pass, const Texts& saga_ids,
             const runtime::Hand& hand) const;

 private:
  void add(const std::string& saga_id, const std::string& reference, const v1::ActTaken::Erasure& stored);

  PersonalValues& values_;
  std::map<std::string, Passes> sagas_;
};

/// What to erase in a message of the person's saga that no decision lists, such as a join's arrival. A value stays if
/// it refers to somebody else, or has no clear reference and is among the `kept` identities.
[[nodiscard]] Places places_in_copy(const Contents& contents, const std::string& reference,
                                    const std::set<std::string>& kept);

}  // namespace quadrille::erasure
