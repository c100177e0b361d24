#include "jetstream/translate.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace quadrille::jetstream {

Disposition disposition_of(natsStatus status) {
  switch (status) {
    case NATS_NOT_PERMITTED:
    case NATS_CONNECTION_AUTH_FAILED:
    case NATS_SECURE_CONNECTION_REQUIRED:
    case NATS_SECURE_CONNECTION_WANTED:
    case NATS_SSL_ERROR:
    case NATS_INVALID_ARG:
    case NATS_ADDRESS_MISSING:
    case NATS_INVALID_SUBJECT:
      return Disposition::stop;
    case NATS_MAX_PAYLOAD:
      return Disposition::park;
    default:
      return Disposition::retry;
  }
}

std::string failure_text(natsStatus status) {
  const std::string summary = natsStatus_GetText(status);
  const char* const last = nats_GetLastError(nullptr);
  std::string detail = last == nullptr ? "" : last;
  if (const auto end = detail.find("): "); end != std::string::npos) detail.erase(0, end + 3);  // a source line
  const bool may_have_login = detail.find('@') != std::string::npos;
  return detail.empty() || detail == summary || may_have_login ? summary : summary + " (" + detail + ")";
}

void check(natsStatus status, const std::string& doing) {
  if (status == NATS_OK) return;
  // On an open connection, a TLS error only means that the server has gone.
  throw Error(status == NATS_SSL_ERROR ? Disposition::retry : disposition_of(status), "NATS: failed to " + doing + ": " + natsStatus_GetText(status));
}

Published meaning_of(natsStatus status, int error_code, bool duplicate, std::uint64_t sequence) {
  if (status == NATS_NOT_PERMITTED) return Published::refused;
  // The server's codes for: account resources, insufficient resources, message size, a limit of the stream, header
  // size, and a sealed stream.
  constexpr std::array definite{10002, 10023, 10054, 10077, 10097, 10109};
  if (status == NATS_MAX_PAYLOAD || status == NATS_INVALID_SUBJECT || std::ranges::count(definite, error_code) > 0)
    return Published::rejected;
  if (status != NATS_OK || error_code != 0) return Published::unknown;
  // A duplicate without a sequence is staged but not committed: a change of leader may still drop it.
  if (duplicate && sequence == 0) return Published::unknown;
  return Published::stored;
}

}  // namespace quadrille::jetstream
