#include "jetstream/server_api.hpp"

#include "jetstream/connection.hpp"
#include "jetstream/inquiry.hpp"
#include "quadrille/error.hpp"

namespace quadrille::jetstream {

struct ServerApi::Parts {
  explicit Parts(const JetStreamSettings& settings) : connection(settings, "look", true) {}
  Connection connection;
};

ServerApi::ServerApi(JetStreamSettings settings) {
  settings.warn = [](const std::string&) {};  // what is refused is asked for with refused()
  parts_ = std::make_unique<Parts>(settings);
}

ServerApi::~ServerApi() = default;

std::optional<std::string> ServerApi::request(const Message& question, std::chrono::milliseconds longest) const {
  Inquiry inquiry(parts_->connection, longest);
  inquiry.send(question);
  auto answer = inquiry.next();
  if (!answer) return std::nullopt;
  return std::move(answer->payload);
}

std::string ServerApi::answer(const Message& question) const {
  constexpr std::chrono::seconds patience{5};
  if (auto answer = request(question, patience)) return std::move(*answer);
  throw Error(Disposition::stop,
              refused(question.subject)
                  ? "this NATS user may not send requests to " + question.subject +
                        ": log in as a user with that permission, such as the streams' owner (deployer)"
                  : question.subject + " got no response: is JetStream enabled on the server?",
              refused(question.subject) ? ReasonClass::configuration : ReasonClass::technical);
}

bool ServerApi::refused(const std::string& subject) const { return parts_->connection.is_refused(subject); }

}  // namespace quadrille::jetstream
