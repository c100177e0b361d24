#include "postgres/translate.hpp"

#include "core/lower_case.hpp"
#include "core/sql_shape.hpp"
#include "postgres/connection.hpp"

#include <regex>
#include <string_view>

namespace quadrille::postgres {
namespace {

constexpr std::string_view privilege_advice =
    "; the role lacks a privilege: run `quadrille migrate --service-role ...` on this database";

/// The part of a GRANT between its keyword and the object's name.
std::string privileges_on(const std::string& kind, std::string_view statement) {
  if (kind == "schema") return "USAGE ON SCHEMA ";
  if (kind == "sequence") return "USAGE ON SEQUENCE ";
  if (kind == "function" || kind == "procedure") return "EXECUTE ON ROUTINE ";
  std::string privileges = "SELECT";
  const auto names = shape_of(statement).names;
  for (const std::string verb : {"INSERT", "UPDATE", "DELETE", "TRUNCATE"})
    if (names.contains(lower_case(verb))) privileges += ", " + verb;
  return privileges + " ON TABLE ";
}

std::string advice(const std::string& sqlstate) {
  if (sqlstate == "42P01" || sqlstate == "3F000" || sqlstate == "42883")
    return "; the schema is missing or old: run `quadrille migrate` on this database";
  if (sqlstate == "42501") return std::string(privilege_advice);
  if (sqlstate == "25006") return "; the server is a standby or read-only, reconnecting";
  if (sqlstate.starts_with("28")) return "; correct user and password in the setting database-url";
  if (sqlstate == "3D000") return "; correct the database's name in the setting database-url, or create it";
  return "";
}

}  // namespace

Disposition disposition_of(const std::string& sqlstate) {
  if (sqlstate.empty()) return Disposition::retry;
  const std::string_view group = std::string_view(sqlstate).substr(0, 2);
  // Missing features and objects, authorization, an unknown database and syntax: a wrong set-up, which no waiting
  // mends.
  for (const auto* wrong : {"0A", "28", "3D", "3F", "42"})
    if (group == wrong) return Disposition::stop;
  // Cardinality, data, constraints, WITH CHECK OPTION and limits: this content will never do.
  for (const auto* never : {"21", "22", "23", "44", "54"})
    if (group == never) return Disposition::park;
  // Everything else may go well later: lost connections, serialization and deadlock, resources, time-outs, what a
  // trigger, function or foreign table raises, internal errors, and what later versions of the server may add.
  return Disposition::retry;
}

bool rejects_data(std::string_view sqlstate) {
  for (const auto* group : {"08", "25", "26", "2D", "3B", "40", "53", "55", "57", "58", "72", "F0", "HV", "XX"})
    if (sqlstate.starts_with(group)) return false;
  return !sqlstate.empty() && disposition_of(std::string(sqlstate)) != Disposition::stop;
}

ReasonClass reason_class_of(const std::string& sqlstate) {
  // Insufficient resources, and what was cancelled because it took too long.
  if (sqlstate.starts_with("53") || sqlstate == "57014") return ReasonClass::overload;
  return disposition_of(sqlstate) == Disposition::stop ? ReasonClass::configuration : ReasonClass::technical;
}

Error failure_of(const char* doing, const std::string& sqlstate, const std::string& text) {
  return {disposition_of(sqlstate),
          std::string("PostgreSQL: failed to ") + doing + ": " + text.substr(0, text.find('\n')) + advice(sqlstate),
          reason_class_of(sqlstate)};
}

Error rejection_of(const char* doing, const std::string& sqlstate, const std::string& text) {
  const auto disposition = disposition_of(sqlstate) == Disposition::retry ? Disposition::retry : Disposition::park;
  return {disposition, std::string("PostgreSQL: failed to ") + doing + ": " + text.substr(0, text.find('\n')),
          ReasonClass::technical};
}

std::exception_ptr as_fault_of_step(const Error& error, std::string_view statement) {
  if (error.disposition() != Disposition::stop) return std::current_exception();
  // Waiting statements of the framework are sent along, and may be the ones that failed.
  const std::string text = error.what();
  const bool is_of_service = text.contains(Command{}.doing());
  return std::make_exception_ptr(
      Error(Disposition::retry, is_of_service ? with_grant_advice(text, statement) : text, error.reason_class()));
}

std::string with_grant_advice(std::string error, std::string_view statement) {
  if (!error.ends_with(privilege_advice)) return error;
  static const std::regex denied(R"(permission denied for (table|view|schema|sequence|function|procedure) (\w+);)");
  std::smatch match;
  const bool named = std::regex_search(error, match, denied);  // the server may use another language
  const auto object = match.str(2);
  if (object == "quadrille" || statement.find("quadrille." + object) != std::string_view::npos) return error;
  const auto grant = named ? privileges_on(match.str(1), statement) + object : "... ON ...";
  error.resize(error.size() - privilege_advice.size());
  return error + "; as the owner, grant what the step needs, such as `GRANT " + grant + " TO quadrille_service`";
}

}  // namespace quadrille::postgres
