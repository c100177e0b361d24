#include "core/redact.hpp"

#include <regex>

namespace quadrille {

std::string without_password(const std::string& text) {
  // std::regex goes a call deeper for each character: errors of steps may repeat a payload, and would end the process.
  constexpr std::size_t longest = 8'192;
  if (text.size() > longest) {
    const auto end = text.find_last_of(" \t\n", longest);  // of a secret that is cut nobody would see that it is one
    const auto shown = end == std::string::npos ? 0 : end;
    return without_password(text.substr(0, shown)) + " ... and " + std::to_string(text.size() - shown) + " bytes more";
  }
  // Every pattern below needs one of these characters, and the patterns are slow.
  if (text.find_first_of("@=") == std::string::npos) return text;
  // scheme://user:SECRET@host (several in a list of servers), and tokens as scheme://SECRET@host for NATS
  // Users and passwords may have commas, and where they were not encoded slashes and another @, passwords blanks as
  // well: up to the last @ before a blank, or before the next server.
  static const std::regex in_url(R"((\b[a-z]+://(?:(?!,\s*[a-z]+://)[^:\s])*):(?:(?:(?!,\s*[a-z]+://)\S)*|[^@/\n]*)@)",
                                 std::regex::icase);
  static const std::regex nats_token(R"((\b(?:nats|tls))://(?:(?!,\s*[a-z]+://)[^:\s])+@)", std::regex::icase);
  // password=SECRET, password=SE\ CRET or password='SE''CRET', also where the last quote is missing, and as a URL
  // parameter, whose name may be encoded
  static const std::regex keyword(
      R"(((?:passw(?:or)?d|[?&][^=&\s]*%[^=&\s]*)\s*=\s*)('(?:[^'\\]|\\.)*'?|(?:\\.|[^\s&'\\])+))", std::regex::icase);
  // A server of NATS may be given without nats://. Alone, for in a sentence it would look like much else.
  static const std::regex no_scheme(R"(^(?![A-Za-z]+://)([^:@/,=\s]+:)?[^@/=\s]\S*@(?=\S+$))");
  auto result = std::regex_replace(text, no_scheme, "$1***@");
  result = std::regex_replace(result, nats_token, "$1://***@");
  result = std::regex_replace(result, in_url, "$1:***@");
  return std::regex_replace(result, keyword, "$1***");
}

}  // namespace quadrille
