#include "jetstream/handshake.hpp"

#include "core/backoff.hpp"
#include "core/redact.hpp"
#include "core/time_text.hpp"
#include "jetstream/translate.hpp"

#include <openssl/pem.h>

#include <cstdint>
#include <dlfcn.h>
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

/// With TLS 1.3, a server rejects a client certificate after the handshake, and nats.c sees only a broken connection.
std::string certificate_advice(const std::string& file) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_file(file.c_str(), "r"), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      input ? PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr) : nullptr, X509_free);
  if (certificate && X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0)
    return "; the client certificate " + file + " has expired: renew it";
  if (certificate && X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0)
    return "; the client certificate " + file + " is not valid yet: check the clocks";
  return "; check that the server trusts the issuer of the client certificate " + file;
}

}  // namespace

natsStatus try_to_connect(const Options& options, ConnectionHandle& connection) {
  natsConnection* raw = nullptr;
  const auto status = natsConnection_Connect(&raw, options.get());
  if (status == NATS_OK) connection.reset(raw);
  return status;
}

std::string connect_failure(natsStatus status, const JetStreamSettings& settings) {
  const bool was_cut = status == NATS_PROTOCOL_ERROR || status == NATS_IO_ERROR || status == NATS_CONNECTION_CLOSED ||
                       status == NATS_SSL_ERROR;
  return failure_text(status) + refusal_advice(status) +
         (was_cut && !settings.tls_certificate.empty() ? certificate_advice(settings.tls_certificate) : "");
}

ConnectionHandle connect_with_retries(const std::function<Options()>& options, const JetStreamSettings& settings) {
  const auto shown_url = without_password(settings.url);
  const auto timeout = settings.connect_timeout;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  int refusals = 0;
  for (std::uint32_t attempt = 1;; ++attempt) {
    ConnectionHandle connection;
    const auto status = try_to_connect(options(), connection);
    if (status == NATS_OK) return connection;
    const auto why = connect_failure(status, settings);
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
