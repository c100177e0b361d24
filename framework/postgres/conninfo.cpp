#include "postgres/conninfo.hpp"

#include "core/restart_warning.hpp"
#include "postgres/handshake.hpp"
#include "quadrille/error.hpp"

#include <libpq-fe.h>

namespace quadrille::postgres {
namespace {

std::string quoted(const std::string& value) {
  std::string text = "'";
  for (const char c : value) {
    if (c == '\'' || c == '\\') text += '\\';
    text += c;
  }
  return text + "'";
}

/// Takes ownership of `options`, which may be null.
Keywords to_keywords(PQconninfoOption* options) {
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> owned(options, PQconninfoFree);
  Keywords keywords;
  for (const auto* option = options; option != nullptr && option->keyword != nullptr; ++option)
    if (option->val != nullptr) keywords[option->keyword] = option->val;
  return keywords;
}

/// Adds the values from the service file, the environment and libpq's defaults. Only a connection attempt resolves
/// them; the invalid value ends this one before it opens a socket.
Keywords resolved(Keywords keywords) {
  keywords["gssencmode"] = "resolve-only";
  const ConnectionHandle attempt(PQconnectStart(text_of(keywords).c_str()));
  auto all = to_keywords(PQconninfo(attempt.get()));
  if (all.empty())  // the service is undefined, or its file is malformed
    throw Error(Disposition::stop, std::string("setting database-url: ") + PQerrorMessage(attempt.get()));
  return all;
}

/// Another server or database needs a restart, because the open connections would stay with the previous one.
Keywords with_current_login(const PostgresSettings& settings) {
  auto keywords = keywords_of(settings.url);
  if (!settings.current_url) return keywords;
  const auto place_of = [](Keywords of) {
    return std::vector{of["service"], of["host"], of["hostaddr"], of["port"],
                       of[of.contains("dbname") ? "dbname" : "user"]};
  };
  auto current = keywords_of(settings.current_url());
  if (place_of(current) != place_of(keywords)) {
    warn_that_restart_is_needed("database-url", text_of(current));
    return keywords;
  }
  for (const auto* name : {"user", "password", "sslpassword"}) {
    keywords.erase(name);
    keywords.insert(current.extract(name));
  }
  return keywords;
}

}  // namespace

Keywords keywords_of(const std::string& url) {
  auto* options = PQconninfoParse(url.c_str(), nullptr);
  if (options == nullptr)
    throw Error(
        Disposition::stop,
        "setting database-url: not a PostgreSQL URL or list of keywords; such as postgresql://user@host/database");
  return to_keywords(options);
}

std::string text_of(const Keywords& keywords) {
  std::string text;
  for (const auto& [keyword, value] : keywords) text += keyword + "=" + quoted(value) + " ";
  return text;
}

std::string connection_string(const PostgresSettings& settings) {
  auto keywords = with_current_login(settings);
  auto effective = resolved(keywords);
  // libpq would quote the port, which may be part of a password: postgresql://user:pass/1@host has the port "pass".
  if (effective["port"].find_first_not_of("0123456789, ") != std::string::npos)
    throw Error(Disposition::stop,
                "setting database-url has a port that is not a number; percent-encode special characters in the "
                "password, such as %23 for #");
  const Keywords defaults{{"application_name", settings.application_name},
                          {"connect_timeout", "5"},
                          {"keepalives_idle", "10"},
                          {"keepalives_interval", "5"},
                          {"keepalives_count", "3"},
                          {"tcp_user_timeout", "15000"}};
  for (const auto& entry : defaults)
    if (!effective.contains(entry.first)) keywords.insert(entry);
  keywords["client_encoding"] = "UTF8";
  const bool several_hosts = (effective["host"] + effective["hostaddr"]).find(',') != std::string::npos;
  if (several_hosts && !settings.reads_only && effective["target_session_attrs"] == "any")
    keywords.emplace("target_session_attrs", "read-write");
  return text_of(keywords);
}

}  // namespace quadrille::postgres
