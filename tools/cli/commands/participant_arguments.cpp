#include "cli/commands/participant_arguments.hpp"

#include "operations/admin/members.hpp"
#include "postgres/postgres_store.hpp"
#include "runtime/control/desk.hpp"
#include "support/deployment/asker.hpp"
#include "support/deployment/registry.hpp"

#include <iostream>

namespace quadrille::tool {

void ParticipantArguments::add_to(CLI::App& command, bool may_be_all) {
  command
      .add_option("--participant", participant,
                  may_be_all ? "Participant name; default: all participants" : "Participant name")
      ->required(!may_be_all);
  nats.add_to(command);
  command
      .add_option("--database-url", database_url,
                  "Use the participant's database (libpq connection string) instead of NATS. Pass passwords by "
                  "environment, because other users can see flags")
      ->envname("QUADRILLE_DATABASE_URL");
}

std::vector<std::string> ParticipantArguments::participants() const {
  if (!participant.empty()) return {participant};
  if (!database_url.empty()) throw CLI::RequiredError("--participant, with --database-url,");
  std::vector<std::string> names;
  for (const auto& member : admin::members(nats.settings()))
    if (!member.is_external) names.push_back(member.participant);
  return names;
}

control::v1::Answer ParticipantArguments::ask(const control::v1::Ask& question) const {
  if (database_url.empty()) try {
      return asking::Asker(*jetstream::connect(nats.settings())).ask(participant, question);
    } catch (const asking::Silent&) {
      for (const auto& external : deploy::read_external_registry(nats.settings()))
        if (external.participant() == participant)
          throw Error(Disposition::stop, participant +
                                             " is external, so Quadrille has no record of its messages or calls; look "
                                             "in the service's own database or log");
      throw;
    }
  const SystemClock clock;
  const auto store = postgres::connect({.url = database_url,
                                        .application_name = "quadrille-parked",
                                        .connections = 2,
                                        .connect_timeout = std::chrono::seconds(5)});
  control::v1::Answer answer;
  runtime::Desk({participant, ""}, *store, clock).answer(question, answer);
  return answer;
}

int report_failure(const control::v1::Answer& answer, const std::string& listing) {
  std::cerr << "quadrille: " << answer.failure().text() << "\n";
  const auto kind = answer.failure().kind();
  if (kind == control::v1::Failure::NOT_FOUND) std::cerr << listing << "\n";
  return kind == control::v1::Failure::NOT_FOUND || kind == control::v1::Failure::BLOCKED ? 1 : 2;
}

}  // namespace quadrille::tool
