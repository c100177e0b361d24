#include "jetstream/handshake.hpp"

#include "core/backoff.hpp"
#include "core/time_text.hpp"
#include "jetstream/translate.hpp"

#include <cstdint>
#include <dlfcn.h>
#include <iostream>
#include <mutex>
#include <thread>

#if NATS_VERSION_NUMBER < 0x030800
/// Before 3.8, nats.c reads the reply to CONNECT byte by byte and ignores every error except a closed connection. After
/// a timeout it spins and allocates until memory runs out, also on its own reconnect thread, and its API offers no way
/// to interrupt that. This definition interposes the shared library's read function and reports a failed one-byte read
/// as a closed connection. It is weak so that a static nats.c still links.
extern "C" [[gnu::weak, gnu::visibility("default")]] natsStatus natsSock_Read(void* socket, char* buffer,
                                                                              std::size_t size, int* count) {
  static const auto original = reinterpret_cast<decltype(&natsSock_Read)>(dlsym(RTLD_NEXT, "natsSock_Read"));
  const auto status = original(socket, buffer, size, count);
  return status != NATS_OK && size == 1 ? NATS_CONNECTION_CLOSED : status;
}
#endif

namespace quadrille::jetstream {
namespace {

/// One refusal proves nothing: nats.c before 3.8 drops one NKey signature in 256, and a server that shuts down during
/// the TLS handshake looks like a certificate error.
constexpr int max_refusals = 5;

std::string refusal_advice(natsStatus status) {
  switch (status) {
    case NATS_SECURE_CONNECTION_WANTED:
      return "; tls:// and the --tls options require TLS: enable it on the server";
    case NATS_SSL_ERROR:
      return "; check --tls-ca, and the host name and expiry date of the server's certificate";
    case NATS_CONNECTION_AUTH_FAILED:
      return "; check the login in the URL, --nats-user with --nats-password-file, --nats-credentials or --nats-nkey";
    default:
      return "";
  }
}

}  // namespace

natsStatus try_to_connect(const std::vector<Options>& logins, ConnectionHandle& connection) {
  natsConnection* raw = nullptr;
  auto status = natsConnection_Connect(&raw, logins.front().get());
  if (status != NATS_OK && logins.size() > 1 && natsConnection_Connect(&raw, logins.back().get()) == NATS_OK) {
    status = NATS_OK;
    static std::once_flag warned;
    std::call_once(warned, [] {
      std::cerr << "warning: the login in the NATS URL works only as release 0.1.0 read it; write %25 for a percent "
                   "sign, %5C for a backslash and %22 for a double quote\n";
    });
  }
  if (status == NATS_OK) connection.reset(raw);
  return status;
}

std::string connect_failure(natsStatus status) {
  const auto cause = failure_text(status);
  const bool rejects_certificate = cause.find("alert") != std::string::npos;
  return cause +
         (rejects_certificate ? "; check the issuer and expiry date of --tls-certificate" : refusal_advice(status));
}

ConnectionHandle connect_with_retries(const std::function<std::vector<Options>()>& logins, const std::string& shown_url,
                                      std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  int refusals = 0;
  for (std::uint32_t attempt = 1;; ++attempt) {
    ConnectionHandle connection;
    const auto status = try_to_connect(logins(), connection);
    if (status == NATS_OK) return connection;
    const auto why = connect_failure(status);
    refusals = disposition_of(status) == Disposition::stop ? refusals + 1 : 0;
    if (refusals == max_refusals)
      throw Error(Disposition::stop, "NATS at " + shown_url + " (setting nats-url) refuses the connection: " + why,
                  // A certificate may be renewed, or become valid.
                  status == NATS_SSL_ERROR ? ReasonClass::technical : ReasonClass::configuration);
    if (refusals == 0 && std::chrono::steady_clock::now() >= deadline)
      throw Error(Disposition::stop,
                  "cannot reach NATS at " + shown_url + " (setting nats-url) within " + duration_text(timeout) +
                      ": start it or correct the setting; " + why,
                  ReasonClass::technical);
    std::this_thread::sleep_for(backoff.delay(refusals > 0 ? 1 : attempt));
  }
}

}  // namespace quadrille::jetstream
