#include "runtime/http_api/openapi.hpp"

#include "contract/declared.hpp"
#include "contract/json_schema.hpp"
#include "core/ascii.hpp"
#include "quadrille/exit_code.hpp"
#include "quadrille/v1/options.pb.h"
#include "runtime/http_api/list_request.hpp"

#include <nlohmann/json.hpp>

#include <iostream>
#include <set>

namespace quadrille::runtime {
namespace {

class OpenApiWriter {
 public:
  std::string write(const Participant& participant, const Edge& edge) {
    auto& info = document_["info"];
    info["title"] = contract::participant_option(participant.contract()).name();
    info["version"] = participant.fingerprint().substr(0, 12);
    for (const auto& route : edge.commands()) add_command(route, participant.contract());
    for (const auto& route : edge.notices()) add_notice(route);
    for (const auto& route : edge.views()) add_view(route);
    for (const auto& route : edge.lists()) add_list(route, Callers(edge, ""));
    return document_.dump(2) + "\n";
  }

 private:
  using Json = nlohmann::ordered_json;

  void add_command(const Edge::CommandRoute& route, const google::protobuf::ServiceDescriptor& contract) {
    auto operation = Json::parse(R"({
      "parameters": [{
        "name": "Idempotency-Key", "in": "header", "required": true,
        "description": "A unique value for each new request. Send the same value when you repeat a request.",
        "schema": {"type": "string", "minLength": 1, "maxLength": 255}}, {
        "name": "Prefer", "in": "header", "schema": {"type": "string"},
        "description": "wait=N delays the response until the saga ends, for at most N seconds (30 or less)."}],
      "requestBody": {"required": true},
      "responses": {"201": {
        "description": "The command was accepted.",
        "headers": {"Location": {"description": "The state of the result.", "schema": {"type": "string"}},
        "Idempotency-Replayed": {
          "description": "Present if this is the stored response to an earlier request.", "schema": {"const": "true"}}},
        "content": {"application/json": {"schema": {"$ref": "#/components/schemas/quadrille.Accepted"}}}}}})");
    operation["operationId"] = unique_id(route.step);
    operation["requestBody"]["content"]["application/json"]["schema"] = schema(route.make()->GetDescriptor());
    add_problem(operation, "400", "The Idempotency-Key or the body is invalid.");
    add_problem(operation, "401", "The service expects a caller header, and the request has none.");
    add_problem(operation, "409",
                "The step had nothing to do, or a request with this Idempotency-Key is still running.");
    add_problem(operation, "413", "The body is too large.");
    add_problem(operation, "415", "The Content-Encoding is not supported.");
    add_problem(operation, "422", "The command was refused, or the Idempotency-Key was used for another request.");
    if (const auto* step = contract.FindMethodByName(route.step);
        step != nullptr && step->options().GetExtension(v1::step).continues_size() > 0) {
      add_problem(operation, "404", "No saga waits for this command yet.");
      add_problem(operation, "410", "The saga no longer waits for this command.");
    }
    operation["responses"]["200"]["description"] = "The step ran and recorded no event.";
    // A client waits for the result of its cancellation.
    if (const auto* step = contract.FindMethodByName(route.step);
        step != nullptr && step->options().GetExtension(v1::step).cancels()) {
      auto& responses = operation["responses"];
      responses["200"] = {{"description", "The saga is cancelled."}, {"content", responses["201"]["content"]}};
      responses["202"]["description"] = "The result is not known yet. Send the request again.";
      responses.erase("201");
      add_problem(operation, "404", "No saga has this key.");
      add_problem(operation, "410", "It is too late to cancel.");
    }
    operation["parameters"].push_back({{"name", "If-Match"}, {"in", "header"}, {"schema", {{"type", "string"}}}});
    add_problem(operation, "412", "If-Match does not name the current ETag of the aggregate's view.");
    add_operation(route.path, "post", std::move(operation));
  }

  void add_notice(const Edge::NoticeRoute& route) {
    auto operation = Json::parse(R"({
      "requestBody": {"required": true, "content": {
        "application/json": {"schema": {"type": ["object", "array"]}},
        "application/x-www-form-urlencoded": {"schema": {"type": "object"}}}},
      "responses": {"200": {"description": "The webhook was stored, or is of no interest."}}})");
    operation["operationId"] = unique_id(route.step);
    add_problem(operation, "400", "The body cannot be read.");
    add_problem(operation, "401", "The signature is invalid.");
    add_operation(route.path, "post", std::move(operation));
  }

  void add_view(const Edge::ViewRoute& route) {
    auto operation = Json::parse(R"({
      "parameters": [{"name": "key", "in": "path", "required": true, "schema": {"type": "string"}}],
      "responses": {"200": {"description": "The current state of the aggregate."}}})");
    operation["operationId"] = unique_id("get" + route.path);
    operation["responses"]["200"]["content"]["application/json"]["schema"] = schema(route.type);
    operation["responses"]["200"]["headers"]["ETag"]["schema"]["type"] = "string";
    add_problem(operation, "404", "No aggregate has this key.");
    add_operation(route.path + "/{key}", "get", std::move(operation));
  }

  void add_list(const Edge::ListRoute& route, const Callers& callers) {
    auto operation = Json::parse(R"({
      "parameters": [],
      "responses": {"200": {"description": "One page of the list.", "content": {"application/json": {"schema": {
        "type": "object", "required": ["items"],
        "properties": {
          "items": {"type": "array"},
          "next": {"type": "string", "format": "uri-reference",
                   "description": "The path and query of the next page. The last page has none."}}}}}}}})");
    operation["operationId"] = unique_id("list" + route.path);
    operation["responses"]["200"]["content"]["application/json"]["schema"]["properties"]["items"]["items"] =
        schema(route.row->GetDescriptor());
    const auto add_parameter = [&](const std::string& name, bool required, const Json& type) {
      operation["parameters"].push_back({{"name", name}, {"in", "query"}, {"required", required}, {"schema", type}});
    };
    for (int i = 0; route.query != nullptr && i < route.query->GetDescriptor()->field_count(); ++i) {
      const auto& field = *route.query->GetDescriptor()->field(i);
      if (field.name() == callers.field_of(*field.containing_type())) continue;
      Json schemas;
      contract::add_schema(*field.containing_type(), contract::FieldNames::proto, schemas);
      const std::string name(field.name());
      add_parameter(name, !is_optional_parameter(field),
                    schemas[std::string(route.query->GetTypeName())]["properties"][name]);
    }
    const auto integer = [](std::uint32_t min, std::uint32_t max, std::uint32_t usual) {
      return Json{{"type", "integer"}, {"minimum", min}, {"maximum", max}, {"default", usual}};
    };
    add_parameter("limit", false, integer(1, ListRequest::max_limit, ListRequest::default_limit));
    add_parameter("offset", false, integer(0, ListRequest::max_offset, 0));
    add_problem(operation, "400", "A query parameter is unknown, missing, repeated or invalid.");
    add_problem(operation, "401", "The service expects a caller header, and the request has none.");
    add_operation(route.path, "get", std::move(operation));
  }

  void add_operation(const std::string& path, const char* method, Json operation) {
    add_problem(operation, "429", "The rate limit was exceeded. Repeat the request after Retry-After seconds.");
    add_problem(operation, "503", "The service is unavailable. Repeat the request after Retry-After seconds.");
    add_problem(operation, "default", "Another error.");
    document_["paths"][path][method] = std::move(operation);
  }

  static void add_problem(Json& operation, const char* status, const char* description) {
    auto& response = operation["responses"][status];
    response["description"] = description;
    response["content"]["application/problem+json"]["schema"]["$ref"] = "#/components/schemas/quadrille.Problem";
  }

  Json schema(const google::protobuf::Descriptor* type) {
    return contract::add_schema(*type, contract::FieldNames::proto, document_["components"]["schemas"]);
  }

  /// Several routes can run the same step.
  std::string unique_id(std::string name) {
    for (auto& c : name)
      if (!ascii::is_letter_or_digit(c)) c = '_';
    auto id = name;
    for (int suffix = 2; !ids_.insert(id).second; ++suffix) id = name + std::to_string(suffix);
    return id;
  }

  std::set<std::string> ids_;
  Json document_ = Json::parse(R"({
    "openapi": "3.1.0", "info": {}, "paths": {},
    "components": {"schemas": {
      "quadrille.Accepted": {
        "type": "object", "required": ["key", "saga_id"],
        "properties": {"key": {"type": "string"}, "saga_id": {"type": "string"}, "event": {"type": "string"},
                       "state": {"enum": ["RUNNING", "COMPENSATING", "COMPLETED", "CANCELLED", "STUCK"]},
                       "verdict": {"type": "string"},
                       "data": {"type": "object",
                                "description": "The fields of the end event that the service shares."}}},
      "quadrille.Problem": {
        "type": "object", "required": ["type", "title", "status", "detail"],
        "properties": {"type": {"type": "string"}, "title": {"type": "string"}, "status": {"type": "integer"},
                       "detail": {"type": "string"}}}}}})");
};

}  // namespace

std::string openapi_document(const Participant& participant, const Edge& edge) {
  return OpenApiWriter().write(participant, edge);
}

int openapi_command(int argc, char** argv, const Participant& participant, const Edge& edge) try {
  if (argc > 2) {
    const bool help = std::string_view(argv[2]) == "--help" || std::string_view(argv[2]) == "-h";
    (help ? std::cout : std::cerr) << "Print the OpenAPI 3.1 document of this participant's HTTP API\n\n  " << argv[0]
                                   << " openapi > openapi.json\n";
    return help ? 0 : set_up_is_wrong;
  }
  if (std::cout << openapi_document(participant, edge) << std::flush) return 0;
  std::cerr << "cannot write the OpenAPI document to standard output\n";
  return set_up_is_wrong;
} catch (const std::runtime_error& error) {
  std::cerr << error.what() << "\n";
  return set_up_is_wrong;
}

}  // namespace quadrille::runtime
