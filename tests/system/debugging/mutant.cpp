#include "system/debugging/mutant.hpp"

#include "quadrille/error.hpp"

#include <cstdlib>
#include <iostream>

std::string shop::variable(const char* name) {
  const auto* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool shop::planted(std::string_view mutation) { return variable("MUTATION") == mutation; }

int shop::forbidden_call(const std::string&) { std::abort(); }

void shop::check_risk(quadrille::Step& step) {
  if (planted("crash") && step.key() == "second") std::abort();
  if (!step.key().starts_with("risk")) return;
  std::cerr << R"({"level":"debug","text":"checking risk"})"
            << "\n";
  std::cout << "a line without an end" << std::flush;
  const std::vector<std::string> parameters{planted("sql-parameter") ? "other" : "private-parameter",
                                            step.key() == "risk-large" ? "100000" : "1"};
  const auto row =
      step.sql("SELECT 'private' || '-row' || random(), NULL, $1::text, repeat('x', $2::integer)", parameters).at(0);
  auto request = (planted("request") ? "rate " : "score ") + row.at(0).value_or("") + row.at(1).value_or(" null");
  if (step.key() == "risk-timeout") request = "score";  // its retries must make the same call
  const double score = step.call(request,
                                 [&](const std::string& key) {
                                   if (variable("QUADRILLE_DATABASE_URL").empty()) forbidden_call(key);
                                   if (step.key() == "risk-timeout") throw quadrille::Unknown("the risk service");
                                   return 0.1;
                                 },
                                 {.keeps_keys = std::chrono::hours(6)});
  // Depends on the exact answer and the exact time.
  step.deadline(lapse_step, std::chrono::hours(score == 0.1 ? 1 : 2) +
                                std::chrono::milliseconds(step.now().time_since_epoch().count() % 999'983));
}
