#include "contract/fingerprint.hpp"
#include "core/sha256.hpp"

namespace quadrille::contract {

std::string legacy_fingerprint(const google::protobuf::ServiceDescriptor& service) {
  constexpr std::string_view added = "  4 reason string single option=\n";
  auto text = canonical_text(service);
  if (const auto at = text.find(added, text.find("\nmessage quadrille.v1.SagaProgress ")); at != std::string::npos)
    text.erase(at, added.size());
  return sha256(text);
}

}  // namespace quadrille::contract
