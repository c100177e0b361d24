#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille {

/// The loop rounds and fan-out items that an event belongs to. Whatever the event causes inherits them, because they
/// travel as the `quadrille` entry of its W3C tracestate: `r<loop>.<rounds>` and `i<fan-out>.<number>.<count>`,
/// separated by colons, outermost first. A `c` after an `r` segment says that it counts the repetitions of a command.
/// It is a segment of its own, because older instances skip what they do not know and must derive the same keys.
///
/// The entry `qdr-after` lists the decisions and compensations that have led to the event, as `<step>.<count>`, newest
/// last. Older instances pass it on like the entry of any other vendor. The entry `qdr-reason` has the reason of an
/// operator's cancellation, percent-encoded. The entry `qdr-hops` has what the hop limit does not count.
class Scope {
 public:
  struct Item {
    std::uint32_t number = 0;  ///< from 1; 0 marks the events that accompany a fan-out's items
    std::uint32_t count = 0;
  };

  /// Malformed segments are ignored.
  [[nodiscard]] static Scope of(std::string_view trace_context);
  /// The trace context with this scope in place of its own.
  [[nodiscard]] std::string into(const std::string& trace_context) const;

  /// Finished rounds of a loop, and of the innermost loop.
  [[nodiscard]] std::uint32_t rounds(const std::string& loop) const;
  [[nodiscard]] std::uint32_t rounds() const;
  void set_rounds(const std::string& loop, std::uint32_t count);
  /// Earlier runs of a command, at least one. They distinguish idempotency keys as rounds do, but are not a loop.
  void set_repetitions(const std::string& command, std::uint32_t count);
  void add_repetition(const std::string& step);
  /// Takes the higher count of each loop and of each mark.
  void merge_rounds(const Scope& other);
  [[nodiscard]] bool has_later_round_than(const Scope& other) const;

  /// Stored: never change how it is derived.
  [[nodiscard]] static std::string mark_id(const std::string& full_step_name);
  /// Which run of the step has led here, from 1; 0 if none has.
  [[nodiscard]] std::uint32_t mark(const std::string& id) const;
  [[nodiscard]] std::string newest_mark() const { return marks_.empty() ? "" : marks_.back().id; }
  void set_mark(const std::string& id, std::uint32_t count);

  /// Empty unless an operator has run the timer that has led here. A long reason is cut between two characters.
  [[nodiscard]] const std::string& operator_reason() const { return operator_reason_; }
  void set_operator_reason(std::string reason);

  /// The value of `qdr-hops`, which only the runtime's hop count reads. Empty before the first bounded loop.
  [[nodiscard]] const std::string& hop_discount() const { return hop_discount_; }
  void set_hop_discount(std::string value) { hop_discount_ = std::move(value); }

  /// `fan_out` identifies one run of the step that fans out.
  void enter_item(const std::string& fan_out, Item its_item);
  /// Leaves the innermost fan-out and the loops within it. Returns its id, or an empty text if there is none.
  std::string leave_item();
  [[nodiscard]] std::optional<Item> item() const;
  /// The segment of the innermost item; empty outside of all items.
  [[nodiscard]] std::string item_text() const;
  /// It belongs to every item that `other` belongs to.
  [[nodiscard]] bool is_within(const Scope& other) const;
  /// The two belong to different items of one fan-out.
  [[nodiscard]] bool excludes(const Scope& other) const;
  /// Distinguishes the idempotency keys of rounds and items. Empty in the first round outside of all items.
  [[nodiscard]] std::string key_suffix() const;
  [[nodiscard]] bool empty() const { return segments_.empty(); }

 private:
  struct Segment {
    std::string id;  ///< `r` or `i`, and a hash
    Item value;      ///< of a loop, `number` counts the rounds
    bool of_command = false;

    [[nodiscard]] bool is_item() const { return id.front() == 'i'; }
    /// False for the events that accompany a fan-out, which belong to none of its items.
    [[nodiscard]] bool is_numbered_item() const { return is_item() && value.number > 0; }
    [[nodiscard]] std::string text() const;
  };
  struct Mark {
    std::string id;
    std::uint32_t count = 0;
  };
  void read_marks(std::string_view list);

  std::vector<Segment> segments_;
  std::vector<Mark> marks_;
  std::string operator_reason_;
  std::string hop_discount_;
};

}  // namespace quadrille
