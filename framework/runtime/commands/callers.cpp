#include "runtime/commands/callers.hpp"

#include "core/lower_case.hpp"
#include "http/body.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

constexpr const char* dev_header = "X-User";

bool uses_identity(const Edge& edge) {
  const auto& declared = edge.callers();
  const bool has_rules = declared.allows != nullptr || !declared.allows_at.empty();
  return has_rules || !declared.fields.empty() || std::ranges::any_of(edge.views(), &Edge::ViewRoute::needs_caller);
}

std::string header_of(const std::string& setting) { return setting == no_caller ? "" : setting; }

bool starts_saga(const Part& part, const Edge::CommandRoute& route) {
  return std::ranges::any_of(part.step(route.step).declared->emits(),
                             [&](const auto& event) { return part.event_type(event).has_role(v1::SagaRole::START); });
}

}  // namespace

bool is_short_ascii(const std::string& name) {
  constexpr std::size_t max_length = 255;
  return !name.empty() && name.size() <= max_length &&
         std::ranges::all_of(name, [](char c) { return c >= 0x20 && c < 0x7f; });
}

Callers::Callers(const Edge& edge, const std::string& header, const std::string& dev_caller)
    : edge_(edge),
      dev_caller_(header.empty() && uses_identity(edge) ? dev_caller : ""),
      header_(dev_caller_.empty() ? header_of(header) : dev_header) {}

void Callers::require_closed_routes(const Part& part) const {
  if (header_.empty()) return;
  const auto& declared = edge_.callers();
  std::string lines;
  const auto require = [&](bool is_closed, const std::string& path, const std::string& line) {
    if (!is_closed && !declared.open_paths.contains(path))
      lines += "\n  " + line + "  or  edge.open_to_all(\"" + path + "\");";
  };
  const auto field_line = [](const google::protobuf::Descriptor& type) {
    return "edge.caller_field<" + std::string(type.name()) + ">(\"FIELD\");";
  };
  const std::string access_line = "edge.access<Folded>(FUNCTION);";
  const bool has_access = declared.allows != nullptr;
  for (const auto& route : edge_.commands()) {
    const auto& type = *route.make()->GetDescriptor();
    const auto& step = *part.step(route.step).declared;
    const bool has_field = declared.fields.contains(&type);
    const bool has_own_access = declared.allows_at.contains(route.path);
    if (starts_saga(part,
                    route))  // the general rule does not see the command, so a customer could name another's account
      require(has_field || has_own_access, route.path, field_line(type));
    else if (step.cancels)  // the caller's name in a cancellation does not show that the order is hers
      require(has_own_access || has_access, route.path, access_line);
    else if (!step.continues.empty())  // who may see a withdrawal must not thereby approve it
      require(has_own_access, route.path, "edge.access<Folded>(\"" + route.path + "\", FUNCTION);");
    else
      require(has_own_access || has_access || has_field, route.path, access_line);
  }
  for (const auto& route : edge_.views()) require(has_access || route.needs_caller, route.path, access_line);
  for (const auto& route : edge_.lists()) {
    const auto* query = route.query == nullptr ? nullptr : route.query->GetDescriptor();
    require(declared.fields.contains(query), route.path,
            query == nullptr ? "a query message with a caller_field" : field_line(*query));
  }
  if (!lines.empty())
    throw Error(Disposition::stop, "once callers are identified, each route says who may use it; add to routes() of " +
                                       part.name() + ":" + lines);
}

void Callers::check_declarations() const {
  const auto& [fields, allows, allows_at, open_paths] = edge_.callers();
  if (uses_identity(edge_) && header_.empty())
    throw Error(Disposition::stop,
                "the routes have access rules; set --http-caller to the header in which your proxy names the caller, "
                "and remove a QUADRILLE_HTTP_CALLER=none, which overrides the settings file");
  for (const auto& [path, rule] : allows_at)
    if (!std::ranges::contains(edge_.commands(), path, &Edge::CommandRoute::path))
      throw Error(Disposition::stop, "access(\"" + path + "\"): name the path of a command route");
  for (const auto& entry : fields) {
    const auto* type = entry.first;
    const auto start = "caller_field<" + std::string(type->full_name()) + ">: ";
    const auto* field = type->FindFieldByName(entry.second);
    if (field == nullptr || field->is_repeated() || field->type() != google::protobuf::FieldDescriptor::TYPE_STRING)
      throw Error(Disposition::stop, start + "'" + entry.second + "' is not one of its single string fields");
    const auto takes_it = [&](const auto& route) { return route.make()->GetDescriptor() == type; };
    const auto asks_it = [&](const auto& list) { return list.query != nullptr && list.query->GetDescriptor() == type; };
    if (std::ranges::none_of(edge_.commands(), takes_it) && std::ranges::none_of(edge_.lists(), asks_it))
      throw Error(Disposition::stop, start + "name the message of a command route, or the query of a list");
  }
}

std::optional<http::Response> Callers::check(const http::Request& request) const {
  if (header_.empty() || is_short_ascii(of(request))) return std::nullopt;
  return http::problem(
      401, "Caller not identified",
      "The reverse proxy must name the caller in the header " + header_ + " (at most 255 printable ASCII characters).");
}

std::string Callers::of(const http::Request& request, const std::string& claimed) const {
  auto caller = header_.empty() ? "" : request.header(lower_case(header_));
  if (!caller.empty() || dev_caller_.empty()) return caller;
  return is_short_ascii(claimed) ? claimed : dev_caller_;
}

std::string Callers::of(const http::Request& request, const google::protobuf::Message& command) const {
  const auto* field = command.GetDescriptor()->FindFieldByName(field_of(*command.GetDescriptor()));
  return of(request, field == nullptr ? "" : command.GetReflection()->GetString(command, field));
}

std::string Callers::field_of(const google::protobuf::Descriptor& type) const {
  const auto found = edge_.callers().fields.find(&type);
  return found == edge_.callers().fields.end() ? "" : found->second;
}

std::optional<std::string> Callers::fill(const std::string& caller, google::protobuf::Message& command) const {
  const auto name = field_of(*command.GetDescriptor());
  if (name.empty()) return std::nullopt;
  const auto* field = command.GetDescriptor()->FindFieldByName(name);
  if (const auto sent = command.GetReflection()->GetString(command, field); !sent.empty() && sent != caller)
    return "field " + name + " is set to the caller's identity; leave it out";
  command.GetReflection()->SetString(&command, field, caller);
  return std::nullopt;
}

Access Callers::access_of(std::string caller) const {
  const auto& general = edge_.callers().allows;
  return {.rule = general ? &general : nullptr, .caller = std::move(caller)};
}

Access Callers::access_of(std::string caller, const Edge::CommandRoute& route, const Part& part) const {
  const auto& declared = edge_.callers();
  if (const auto own = declared.allows_at.find(route.path); own != declared.allows_at.end())
    return {.rule = &own->second, .caller = std::move(caller)};
  auto access = access_of(std::move(caller));
  // The caller field makes the new aggregate the caller's own.
  access.may_create =
      access.has_rule() && starts_saga(part, route) && declared.fields.contains(route.make()->GetDescriptor());
  return access;
}

}  // namespace quadrille::runtime
