#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// The loop rounds and fan-out items that an event belongs to. Whatever the event causes inherits them, because they
/// travel as the `quadrille` entry of its W3C tracestate: `r<loop>.<rounds>` and `i<fan-out>.<number>.<count>`,
/// separated by colons, outermost first. A `c` after an `r` segment says that it counts the repetitions of a command.
/// It is a segment of its own, because older instances skip what they do not know and must derive the same keys.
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
  /// Takes the higher count of each loop.
  void merge_rounds(const Scope& other);

  /// `fan_out` identifies one run of the step that fans out.
  void enter_item(const std::string& fan_out, Item its_item);
  /// Leaves the innermost fan-out and the loops within it. Returns its id, or an empty text if there is none.
  std::string leave_item();
  [[nodiscard]] std::optional<Item> item() const;
  /// The segment of the innermost item; empty outside of all items.
  [[nodiscard]] std::string item_text() const;
  /// Distinguishes the idempotency keys of rounds and items. Empty in the first round outside of all items.
  [[nodiscard]] std::string key_suffix() const;
  [[nodiscard]] bool empty() const { return segments_.empty(); }

 private:
  struct Segment {
    std::string id;  ///< `r` or `i`, and a hash
    Item value;      ///< of a loop, `number` counts the rounds
    bool of_command = false;

    [[nodiscard]] bool is_item() const { return id.front() == 'i'; }
    [[nodiscard]] std::string text() const;
  };
  std::vector<Segment> segments_;
};

}  // namespace quadrille
