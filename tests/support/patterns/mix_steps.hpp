#pragma once

#include "contract/model.hpp"
#include "quadrille/participant.hpp"
#include "support/patterns/mix_bank.hpp"

#include <functional>

/// The code for the contracts of random_mix.hpp. Each function leaves a *mark*, such as "book o7/till2/1", in a row
/// and in a counted resource, as far as its Body says.
namespace patterns {

inline constexpr const char* mix_schema = R"(
  CREATE TABLE marks (mark text, is_unique boolean DEFAULT false);
  CREATE UNIQUE INDEX ON marks (mark) WHERE is_unique;
  CREATE FUNCTION add_mark(text) RETURNS void LANGUAGE sql AS 'INSERT INTO marks VALUES ($1)';
  GRANT ALL ON marks TO PUBLIC)";

/// The outside of a program.
struct MixSurroundings {
  std::function<MixBank::Reply(const std::string& key, const std::string& verb, const std::string& path)> send;
  /// Called when a function has come to its end, with the number of calls that it has made.
  std::function<void(const std::string& path, int calls)> note_function;
  std::function<void(const std::string& violation)> complain;
};

/// A participant with the base class and the table of a generated `steps::Name`. The arguments outlive it.
[[nodiscard]] std::unique_ptr<quadrille::Participant> mix_participant(const RandomMix& mix,
                                                                      const google::protobuf::DescriptorPool& pool,
                                                                      const quadrille::contract::Participant& declared,
                                                                      google::protobuf::MessageFactory& factory,
                                                                      const MixSurroundings& surroundings);

/// Both ignore a string field that the message does not have.
void set_text(google::protobuf::Message& message, const std::string& field, const std::string& value);
[[nodiscard]] std::string text_in(const google::protobuf::Message& message, const std::string& field);

}  // namespace patterns
