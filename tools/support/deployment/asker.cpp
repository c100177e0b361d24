#include "support/deployment/asker.hpp"

#include "core/subject.hpp"
#include "core/time_text.hpp"
#include "runtime/control/desk.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace quadrille::asking {
namespace {

using control::v1::Answer;
using control::v1::Ask;

constexpr std::size_t everybody = 100'000;

/// How many answers there will be by what these say: each tells how many instances its participant has.
std::size_t to_come(const std::vector<Answer>& answers, const std::vector<std::string>& expected) {
  std::map<std::string, std::size_t> heard;
  std::map<std::string, std::size_t> living;
  for (const auto& participant : expected) living[participant] = 1;
  for (const auto& answer : answers) {
    if (!answer.has_status() || answer.status().instances() == 0) return everybody;  // it does not know
    ++heard[answer.participant()];
    auto& said = living[answer.participant()];
    said = std::max<std::size_t>(said, answer.status().instances());
  }
  std::size_t all = 0;
  for (const auto& [participant, instances] : living) all += std::max(instances, heard[participant]);
  return all;
}

}  // namespace

Silent::Silent(const std::string& participant, bool act, std::chrono::milliseconds waited,
               std::chrono::milliseconds longest)
    : Error(Disposition::retry,
            waited < longest
                ? "no instance of " + participant +
                      " runs on this broker: check the name and --nats-url; `quadrille status` lists the running "
                      "participants"
                : "no instance of " + participant + " has responded within " + duration_text(longest) +
                      (act ? ": some or all of it may have been done; `quadrille parked list` shows what is left"
                           : ": check that one is running and that its framework version supports this request")) {}

Answer Asker::ask(const std::string& participant, const Ask& ask, std::chrono::milliseconds longest) const {
  const auto subject = runtime::is_act(ask) ? act_subject(participant) : control_subject(participant);
  const auto began = std::chrono::steady_clock::now();
  const auto answers = broker_.ask(subject, ask.SerializeAsString(), 1, longest);
  if (answers.empty())
    throw Silent(participant, runtime::is_act(ask),
                 std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began),
                 longest);
  Answer answer;
  if (!answer.ParseFromString(answers.front()))
    throw Error(Disposition::park,
                "the responder on " + subject + " is not a participant: its reply is not an Answer message",
                ReasonClass::contract);
  return answer;
}

std::vector<Answer> Asker::instances(const std::vector<std::string>& expected, bool with_consumers,
                                     std::chrono::milliseconds longest) const {
  Ask ask;
  ask.mutable_status()->set_with_consumers(with_consumers);
  std::vector<Answer> answers;
  for (std::size_t enough = 0, wanted = expected.empty() ? everybody : expected.size(); enough < wanted;
       wanted = answers.size() < enough ? 0 : to_come(answers, expected)) {  // fewer than that: the time was up
    enough = wanted;
    answers.clear();
    for (const auto& bytes : broker_.ask(instances_subject, ask.SerializeAsString(), enough, longest))
      if (Answer answer; answer.ParseFromString(bytes)) answers.push_back(std::move(answer));
  }
  std::ranges::sort(answers, [](const Answer& one, const Answer& other) {
    return std::tie(one.participant(), one.instance()) < std::tie(other.participant(), other.instance());
  });
  return answers;
}

}  // namespace quadrille::asking
