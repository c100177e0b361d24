#include "operations/saga/act.hpp"

#include "core/percent_encoding.hpp"

#include <stdexcept>

namespace quadrille::saga {
namespace {

/// Each parked message may be another payment, and the operator may have looked at only one.
void require_one_message(const TrackerClient::Json& told, const std::string& saga_id) {
  std::vector<std::string> commands;
  for (const auto& part : told["parts"])
    for (const auto& can : part["can"])
      if (can["act"] == "discard" && can["allowed"].get<bool>())
        commands.push_back("quadrille parked discard --participant " + can["participant"].get<std::string>() +
                           " --message " + can["message_id"].get<std::string>());
  if (commands.size() < 2) return;
  auto error = "saga " + saga_id + " has " + std::to_string(commands.size()) +
               " parked messages; read each with `quadrille parked show`, and discard it with your --why:";
  for (const auto& command : commands) error += "\n  " + command;
  throw std::runtime_error(error);
}

}  // namespace

std::vector<std::string> act(const TrackerClient& tracker, const std::string& saga_id, const Act& wanted) {
  std::vector<std::string> done;
  std::string refused;
  const auto told = tracker.get("/api/sagas/" + percent_encode(saga_id));
  if (wanted.name == "discard") require_one_message(told, saga_id);
  for (const auto& part : told["parts"]) {
    for (const auto& can : part["can"]) {
      if (can["act"] != wanted.name) continue;
      if (!can["allowed"].get<bool>()) {
        refused = can["reason"];
        continue;
      }
      TrackerClient::Json body{{"act", wanted.name}, {"who", wanted.who}, {"why", wanted.why}};
      if (can["message_id"] != "")
        body.update({{"participant", can["participant"]}, {"message_id", can["message_id"]}});
      else
        body.update({{"saga_id", saga_id}, {"part", part["part"]}});
      if (can["message_id"] == "" && wanted.name == "retry") body["step"] = can["step"];
      if (!wanted.outcome.empty()) body["outcome"] = wanted.outcome;
      try {
        static_cast<void>(tracker.post("/api/acts", body));
      } catch (const NotThere&) {
        if (done.empty()) throw;
        continue;  // what was done before has led on to this already
      }
      done.push_back(wanted.name + ": " + can["reason"].get<std::string>());
    }
  }
  if (done.empty())
    throw std::runtime_error("cannot " + wanted.name + " saga " + saga_id + ": " +
                             (refused.empty() ? "the action does not apply" : refused));
  return done;
}

}  // namespace quadrille::saga
