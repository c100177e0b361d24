#include "checker/asyncapi/catalog.hpp"

#include "core/lower_case.hpp"

#include <algorithm>
#include <cstdlib>
#include <regex>

namespace quadrille::asyncapi {
namespace {

constexpr Protocol catalog_protocol{.by_name = true};

/// What the path of a page says about it.
struct PagePlace {
  Catalog::Kind kind = Catalog::Kind::none;
  std::string folder = {};
  bool archived = false;
};

bool has_page(const std::filesystem::path& folder) {
  std::error_code ignored;
  return exists(folder / "index.md", ignored) || exists(folder / "index.mdx", ignored);
}

/// The forms are KIND/NAME/index.md and KIND/NAME/versioned/VERSION/index.md. A folder without a page may group the
/// services or messages of a kind: KIND/GROUP/NAME/index.md.
PagePlace place_of_page(const std::filesystem::path& file) {
  using Kind = Catalog::Kind;
  static const std::map<std::string, Kind> kinds{
      {"services", Kind::service},  {"agents", Kind::service},  {"events", Kind::event},
      {"commands", Kind::request},  {"queries", Kind::request}, {"domains", Kind::domain},
      {"subdomains", Kind::domain}, {"systems", Kind::system},  {"data-products", Kind::service}};
  const auto name = lower_case(file.filename().string());
  if (name != "index.md" && name != "index.mdx") return {};
  auto folder = std::filesystem::absolute(file).lexically_normal().parent_path();
  const bool archived = lower_case(folder.parent_path().filename().string()) == "versioned";
  if (archived) folder = folder.parent_path().parent_path();
  const auto kind_of = [](const std::filesystem::path& parent) {
    const auto found = kinds.find(lower_case(parent.filename().string()));
    return found == kinds.end() ? Kind::none : found->second;
  };
  auto kind = kind_of(folder.parent_path());
  if (const auto outer = kind_of(folder.parent_path().parent_path()); kind == Kind::none && outer != Kind::none &&
                                                                      outer != Kind::domain && outer != Kind::system &&
                                                                      !has_page(folder.parent_path()))
    kind = outer;
  return {kind, folder.filename().string(), archived};
}

/// Orders 1.10.0 after 1.9.0.
std::vector<unsigned long> version_numbers(const Value& page) {
  std::vector<unsigned long> numbers;
  for (const auto& part : split_words(page["version"].text()))
    numbers.push_back(std::strtoul(part.c_str(), nullptr, 10));
  return numbers;
}

/// The ID of ID-1.2.0, ID-1.x or ID-latest.
std::string without_version(const std::string& reference) {
  static const std::regex version(R"(-(latest$|[v^~]?\d{1,9}\.[\dx]))");
  std::smatch found;
  return std::regex_search(reference, found, version) ? found.prefix().str() : reference;
}

/// EventCatalog ignores these keys too, but their author has meant connections.
void report_misnamed_lists(Documents& documents, const Value& page, const std::string& service) {
  static const std::map<std::string, std::string> meant{
      {"send", "sends"},        {"sends", "sends"},       {"publishes", "sends"},
      {"produces", "sends"},    {"receive", "receives"},  {"receives", "receives"},
      {"recieves", "receives"}, {"consumes", "receives"}, {"subscribes", "receives"}};
  const auto prefix = service + ".";
  for (const auto& entry : page.children()) {
    const std::string key(entry.key);
    if (const auto found = meant.find(lower_case(key)); found != meant.end() && found->second != key)
      documents.report(skipped_part, checker::Severity::warning, entry.location(), prefix + key,
                       "`" + key + "` is not a key of a service's page and is ignored, so connections may be missing",
                       "did you mean `" + found->second + "`?");
  }
}

}  // namespace

bool is_catalog_page(const std::filesystem::path& file) { return place_of_page(file).kind != Catalog::Kind::none; }

Catalog::Catalog(Documents& documents, const std::vector<std::filesystem::path>& files) : documents_(documents) {
  for (const auto& file : std::set(files.begin(), files.end())) add_page(file);
  choose_current_pages();
  name_services();
  for (const auto& page : pages_) {
    by_folder_.emplace(page.root.file->path.parent_path(), &page);
    if (page.current && (page.kind == Kind::event || page.kind == Kind::request)) messages_.emplace(page.id, &page);
  }
}

void Catalog::add_page(const std::filesystem::path& file) {
  const auto place = place_of_page(file);
  try {
    const auto root = documents_.open_page(file);
    if (!root.is(Node::Kind::mapping)) root.fail("expected front matter: YAML with an `id` between two lines ---");
    const auto id = first_text({root["id"].text(), root["name"].text(), place.folder});
    pages_.push_back({place.kind, root, id, first_text({root["name"].text(), id}), place.archived});
  } catch (const InputError& error) {
    documents_.report(skipped_file, place.archived ? checker::Severity::warning : checker::Severity::error,
                      error.location, place.folder, "this page of the catalog cannot be read and is left out",
                      error.problem);
  }
}

/// An archived page counts only if it is the newest of a resource that has no other.
void Catalog::choose_current_pages() {
  std::map<std::pair<Kind, std::string>, const Page*> newest;
  const auto rank = [](const Page& page) { return std::pair(!page.archived, version_numbers(page.root)); };
  for (const auto& page : pages_)
    if (auto& best = newest[{page.kind, page.id}]; best == nullptr || rank(*best) < rank(page)) best = &page;
  for (auto& page : pages_) {
    page.current = !page.archived || newest.at({page.kind, page.id}) == &page;
    if (!page.current) older_pages_.push_back(page.root.file->path);
  }
}

/// Services that share a name are shown by their ids.
void Catalog::name_services() {
  const auto is_service = [](const Page& page) { return page.current && page.kind == Kind::service; };
  std::map<std::string, std::set<std::string>> ids;
  for (const auto& page : pages_)
    if (is_service(page))
      for (const auto& name : {page.id, page.name}) ids[name].insert(page.id);
  std::map<std::string, std::string> names;
  for (auto& page : pages_) {
    if (!is_service(page)) continue;
    page.name = names.try_emplace(page.id, ids[page.name].size() > 1 ? page.id : page.name).first->second;
    service_names_[comparable(page.id)] = page.name;
    service_names_.emplace(comparable(page.name), page.name);
  }
}

void Catalog::add_to(System& system) {
  for (const auto& page : pages_)
    if (page.current && page.kind == Kind::service) add_service(page, system);
  for (const auto& page : pages_)
    if (page.current && (page.kind == Kind::event || page.kind == Kind::request)) add_message_page(page, system);
  for (const auto& page : pages_)
    if (page.current && (page.kind == Kind::domain || page.kind == Kind::system)) add_domain(page, system);
  for (const auto& application : system.applications)
    connected_[application.participant.name] = !application.operations.empty();
}

void Catalog::add_service(const Page& page, System& system) {
  auto& application = system.application(page.name, page.root.location());
  application.participant.description = page.root["summary"].text();
  const auto owners = page.root["owners"];
  const auto owner = owners.is(Node::Kind::list) ? owners["0"] : owners;
  application.participant.owner = first_text({owner.text(), owner["id"].text()});
  if (const auto* domain = page_above(page.root.file->path, Kind::domain))
    application.domain = domain->name;
  else if (const auto* outer = page_above(page.root.file->path, Kind::system))
    application.domain = domain_of_system(*outer);
  report_misnamed_lists(documents_, page.root, page.name);
  // A data product lists services and databases among its messages.
  for (const bool sent : {true, false})
    for (const auto& [id, entry] : pointers(page.root[sent ? "outputs" : "inputs"], page))
      if (messages_.contains(id)) add_use(application, sent, id, entry, system);
  for (const auto& [id, entry] : pointers(page.root["sends"], page)) add_use(application, true, id, entry, system);
  for (const auto& [id, entry] : pointers(page.root["receives"], page)) {
    const auto handler = add_use(application, false, id, entry, system);
    for (const auto& [result, at] : pointers(entry["triggers"], page)) {
      const auto sender = add_use(application, true, result, at, system);
      const auto message = application.operations[sender].sends.front();
      auto& results = application.operations[handler].sends;
      if (std::ranges::find(results, message) == results.end()) results.push_back(message);
    }
  }
}

void Catalog::add_message_page(const Page& page, System& system) {
  for (const bool sent : {true, false})
    for (const auto& [service, entry] : pointers(page.root[sent ? "producers" : "consumers"], page)) {
      auto id = comparable(service);
      if (const auto bare = comparable(without_version(service));
          !service_names_.contains(id) && service_names_.contains(bare))
        id = bare;
      const auto& name = service_names_.try_emplace(id, service).first->second;
      add_use(system.application(name, entry.location()), sent, page.id, entry, system);
    }
}

/// A system that belongs to no domain groups its services itself.
std::string Catalog::domain_of_system(const Page& page) {
  if (const auto* domain = page_above(page.root.file->path, Kind::domain)) return domain->name;
  for (const auto& domain : pages_)
    if (domain.current && domain.kind == Kind::domain)
      for (const auto& [id, entry] : pointers(domain.root["systems"], domain))
        if (id == page.id) return domain.name;
  return page.name;
}

void Catalog::add_domain(const Page& page, System& system) {
  auto members = pointers(page.root["services"], page);
  for (const auto* key : {"agents", "data-products"})
    std::ranges::move(pointers(page.root[key], page), std::back_inserter(members));
  for (const auto& [service, entry] : members)
    if (const auto name = service_names_.find(comparable(service)); name != service_names_.end()) {
      auto& domain = system.application(name->second, entry.location()).domain;
      if (domain.empty()) domain = page.kind == Kind::system ? domain_of_system(page) : page.name;
    } else {
      documents_.report(skipped_part, checker::Severity::warning, entry.location(), service,
                        "the service " + service + " has no page and is not drawn", "add its page, or correct its id");
    }
  // These lists usually sum up the services' own.
  for (const bool sent : {true, false})
    for (const auto& [message, entry] : pointers(page.root[sent ? "sends" : "receives"], page)) {
      const auto is_same = [sent, &id = message](const auto& use) {
        return std::get<1>(use.first) == sent && std::get<2>(use.first) == id;
      };
      if (std::ranges::none_of(uses_, is_same))
        documents_.report(
            skipped_part, checker::Severity::warning, entry.location(), page.id + (sent ? ".sends" : ".receives"),
            "the message " + message + " of the domain " + page.name + " is not drawn, because no service lists it",
            "list it on the page of the service that sends or receives it");
    }
}

std::vector<std::pair<std::string, Value>> Catalog::pointers(const Value& list, const Page& page) {
  std::vector<std::pair<std::string, Value>> all;
  if (!list.exists()) return all;
  for (const auto& entry : list.is(Node::Kind::list) ? list.children() : std::vector{list}) {
    const auto id = first_text({entry.text(), entry["id"].text()});
    const std::string key(list.key);
    if (id.empty())
      documents_.report_loss({entry.location(), "write it as `- id: NAME`"}, page.id + "." + key,
                             "an entry of `" + key + "` has no id and is left out");
    else
      all.emplace_back(id, entry);
  }
  return all;
}

std::size_t Catalog::add_use(Application& application, bool sent, const std::string& id, const Value& at,
                             System& system) {
  const auto& service = application.participant.name;
  const auto [use, added] = uses_.try_emplace({service, sent, id}, application.operations.size());
  if (!added) return use->second;
  Message message{.service = service,
                  .sent = sent,
                  .channel = std::make_shared<const Channel>(Channel{id, "", {Route{&catalog_protocol}}, id}),
                  .name = {.text = id, .declared = true, .spellings = {comparable(id)}},
                  .location = at.location()};
  if (const auto page = messages_.find(id); page != messages_.end()) {
    message.command = page->second->kind == Kind::request;
    message.description = page->second->root["summary"].text();
  }
  auto& operation = application.operations.emplace_back();
  operation.name = (sent ? "send " : "receive ") + id;
  operation.location = at.location();
  (sent ? operation.sends : operation.receives).push_back(system.messages.size());
  system.messages.push_back(std::move(message));
  return use->second;
}

const Catalog::Page* Catalog::page_above(const std::filesystem::path& file, Kind kind) const {
  for (auto folder = file.parent_path(); !pages_.empty() && folder.has_relative_path(); folder = folder.parent_path()) {
    const auto found = by_folder_.find(folder);
    if (found != by_folder_.end() && (kind == Kind::none || found->second->kind == kind)) return found->second;
  }
  return nullptr;
}

Catalog::Claim Catalog::claim_of(const std::string& service) const { return {connected_.at(service), service}; }

Catalog::Claim Catalog::claim_by_folder(const std::filesystem::path& document) const {
  const auto* page = page_above(document);
  const auto kind = place_of_page(document.parent_path() / "index.md").kind;
  if (kind == Kind::event || kind == Kind::request) return {!uses_.empty(), ""};
  if (page == nullptr || page->kind == Kind::domain || page->kind == Kind::system) return {};
  if (page->kind == Kind::service && page->current) return claim_of(page->name);
  return {!page->current || !uses_.empty(), ""};
}

Catalog::Claim Catalog::claim_by_title(const std::string& title) const {
  const auto found = service_names_.find(comparable(title));
  return found == service_names_.end() ? Claim() : claim_of(found->second);
}

}  // namespace quadrille::asyncapi
