// What the runtime makes of texts from outside, and the texts that it gives out, each compared as a whole.
#include "licence.pb.h"
#include "local_servers/embedded/child_process.hpp"
#include "pending_pivot.steps.hpp"
#include "quadrille/setting.hpp"
#include "runtime/config/settings_file.hpp"
#include "runtime/config/tracing.hpp"
#include "runtime/http_api/list_request.hpp"
#include "runtime/http_api/openapi.hpp"
#include "stall.pb.h"
#include "unit/runtime/transcript.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::runtime {
namespace {

std::string with_line_ends(const std::string& text) { return fill_placeholder(text, "\\n", "\n"); }

/// `words` are variables, or else the flag --otlp-endpoint or the content of the headers file. Only what differs from
/// the defaults is shown.
std::string tracing_from(std::string words, const std::string& file) {
  const auto lines = [](const TraceSettings& of) {
    std::vector<std::string> all = of.warnings;
    const auto add = [&](const std::string& name, const auto& value) {
      all.push_back(name + " " + ::testing::PrintToString(value));
    };
    const auto& to = of.exporter;
    add("disabled", of.disabled);
    if (const auto& url = of.endpoint) add(url->scheme, url->authority() + url->path + url->query);
    for (const auto& [name, value] : of.headers) add("header " + name, value);
    for (const auto& [name, value] : to.resource) add("resource " + name, value);
    add("tls", std::tuple(of.tls.authorities, of.tls.certificate, of.tls.key));
    add("gzip", of.gzip);
    add("follows parent, ratio", std::pair(of.sampler.follows_parent, of.sampler.ratio));
    add("delay, request, batch", std::tuple(to.delay.count(), to.request_timeout.count(), to.batch_timeout.count()));
    add("queue, batch", std::pair(to.max_queue, to.max_batch));
    add("length", to.limits.value_length);
    add("attributes, links", std::pair(to.limits.attributes, to.limits.links));
    return all;
  };
  std::map<std::string, std::string> variables;
  while (!words.empty()) {
    auto word = take_word(words, " ; ");
    auto& value = variables[take_word(word, "=")];
    value = word;
  }
  Settings settings;
  settings.otlp_endpoint = variables["flag"];
  if (variables.contains("file")) std::ofstream(settings.otlp_headers_file = file) << with_line_ends(variables["file"]);
  const auto usual = lines(trace_settings({}, "payment", [](const auto&) { return ""; }));
  std::string text;
  for (const auto& line :
       lines(trace_settings(settings, "payment", [&](const auto& name) { return variables[name.substr(5)]; })))
    if (std::ranges::count(usual, line) == 0) text += line + "\n";
  return text;
}

/// The name of a setting is its form.
std::string entries_in(const std::string& content, const std::string& file) {
  std::ofstream(file) << with_line_ends(content);
  std::string text;
  for (const auto& entry : read_settings_file(file, [](const std::string& name) {
         return name == "word" ? SettingForm::word : name == "list" ? SettingForm::list : SettingForm::text;
       })) {
    text += std::to_string(entry.line) + " " + entry.prefix + "/" + entry.name;
    for (const auto& value : entry.values) text += " <" + value + ">";
    text += "\n";
  }
  return text;
}

std::string own_settings_from(std::string words) {
  const Setting<bool> on("is-on", "On", true);
  const Setting<std::int8_t> count("count", "Count", 3);
  const Setting<double> ratio("ratio", "Ratio", 0.5, [](double value) { return value < 0 ? "is negative" : ""; });
  const Setting<std::chrono::milliseconds> pause("pause", "Pause", std::chrono::minutes(2));
  std::vector<std::string> arguments{"payment", "--database-url", "host=db"};
  while (!words.empty()) arguments.push_back(take_word(words));
  std::vector<char*> pointers;
  pointers.reserve(arguments.size());
  for (auto& argument : arguments) pointers.push_back(argument.data());
  ::testing::internal::CaptureStdout();
  const auto parsed = parse_settings(static_cast<int>(pointers.size()), pointers.data(), "payment");
  auto printed = ::testing::internal::GetCapturedStdout();
  take_word(printed, "\n");  // it has the version
  // The variables of the test run follow the settings.
  if (parsed.exit_code) return take_word(printed, "# QUADRILLE_") + "exit " + std::to_string(*parsed.exit_code);
  return ::testing::PrintToString(std::tuple(on.get(), +count.get(), ratio.get(), pause.get().count()));
}

std::string list_request_from(std::string query) {
  http::Request request;
  request.path = "/all of";
  while (!query.empty()) {
    auto value = take_word(query, "&");
    const auto name = take_word(value, "=");
    request.query.emplace(name, value);
  }
  const Edge edge;
  stall::EveryParameter message;
  const auto parsed = parse_list_request(request, Callers(edge, ""), &message);
  if (const auto* problem = std::get_if<http::Response>(&parsed))
    return std::to_string(problem->status) + " " + nlohmann::json::parse(problem->body).value("detail", "");
  const auto& [values, limit, offset] = std::get<ListRequest>(parsed);
  std::string text;
  for (const auto& value : values) text += (value == sql_null ? "NULL" : value) + " ";
  return text + "LIMIT " + std::to_string(limit) + " OFFSET " + std::to_string(offset) + " " +
         address_at_offset(request, 7);
}

/// One line for each member of an operation or a schema.
void add_members(const nlohmann::ordered_json& object, const std::string& path, int depth, std::string& text) {
  for (const auto& [name, value] : object.items())
    if (value.is_object() && (depth > 0 || name == "responses"))
      add_members(value, path + name + " ", depth - 1, text);
    else
      text.append(path).append(name).append(" ").append(value.dump()).append("\n");
}

std::string openapi_of_every_route() {
  struct Desk : pending_pivot::steps::Desk {};
  Edge edge;
  edge.command<pending_pivot::BookTicket>("/book", "Book");
  edge.command<pending_pivot::CancelTicket>("/cancel", "RequestCancel");
  edge.command<pending_pivot::Notice>("/finish", "FinishCharge");
  edge.notice<pending_pivot::Notice>("/bank", "FinishCharge", {});
  edge.view<Desk::Folded>("/tickets", [](const auto&, const auto&) { return stall::Text(); });
  edge.list<stall::OrderQuery, stall::OrderRow>("/open-orders", "");
  edge.list<licence::SaleQuery, stall::Text>("/mine", "");
  edge.caller_field<licence::SaleQuery>("account");
  edge.list<stall::Text>("/all", "");
  const Desk desk;
  const auto document = openapi_document(desk, edge);
  std::string text;
  add_members(nlohmann::ordered_json::parse(fill_placeholder(document, desk.fingerprint().substr(0, 12), "CONTRACT")),
              "", 3, text);
  return text;
}

class WholeTexts : public ::testing::Test {
 protected:
  /// The answers include standard error and any exception.
  void expect_answers(const std::string& name, const std::function<std::string(const std::string&)>& answer) const {
    expect_transcript(name, [&](const std::string& action) {
      ::testing::internal::CaptureStderr();
      std::string text;
      try {
        text = answer(action);
      } catch (const std::runtime_error& error) {
        text = std::string("throws ") + error.what();
      }
      return fill_placeholder(::testing::internal::GetCapturedStderr() + text, folder_.path().string(), "FOLDER");
    });
  }
  const embedded::TemporaryFolder folder_;
  const std::string file_ = folder_.path() / "file";
};

TEST_F(WholeTexts, OfOpenTelemetryVariables) {
  expect_answers("tracing.txt", [&](const auto& words) { return tracing_from(words, file_); });
}
TEST_F(WholeTexts, OfASettingsFile) {
  expect_answers("settings_file.txt", [&](const auto& content) { return entries_in(content, file_); });
}
TEST_F(WholeTexts, OfAServicesOwnSettings) { expect_answers("own_settings.txt", own_settings_from); }
TEST_F(WholeTexts, OfAListsParameters) { expect_answers("list_parameters.txt", list_request_from); }
TEST_F(WholeTexts, OfTheOpenApiDocument) {
  expect_answers("openapi.txt", [](const auto&) { return openapi_of_every_route(); });
}

}  // namespace
}  // namespace quadrille::runtime
