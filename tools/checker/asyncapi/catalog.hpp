#pragma once

#include "checker/asyncapi/application.hpp"

namespace quadrille::asyncapi {

/// Whether the path is that of a page about a service, message or domain, such as services/NAME/index.mdx.
[[nodiscard]] bool is_catalog_page(const std::filesystem::path& file);

/// The front matter of EventCatalog pages. Services list what they send and receive; in the first version of the
/// format, messages list their producers and consumers.
class Catalog {
 public:
  /// What the catalog means for an AsyncAPI document that was found with it.
  struct Claim {
    bool replaces_it = false;  ///< the pages state the same connections
    std::string service;       ///< whose page states none, so the document has to
  };

  /// Reports the pages that it cannot read.
  Catalog(Documents& documents, const std::vector<std::filesystem::path>& files);

  /// Call it once, before the functions below.
  void add_to(System& system);

  [[nodiscard]] Claim claim_by_folder(const std::filesystem::path& document) const;
  [[nodiscard]] Claim claim_by_title(const std::string& title) const;
  /// Whether the file belongs to a page, as a schema does.
  [[nodiscard]] bool contains(const std::filesystem::path& file) const { return page_above(file) != nullptr; }
  [[nodiscard]] std::size_t services() const { return connected_.size(); }
  [[nodiscard]] const std::vector<std::filesystem::path>& older_pages() const { return older_pages_; }

  enum class Kind : std::uint8_t { none, service, event, request, domain, system };

 private:
  struct Page {
    Kind kind = Kind::none;
    Value root;
    std::string id;
    std::string name;       ///< to show; unique among services
    bool archived = false;  ///< in a folder `versioned`
    bool current = true;
  };

  void add_page(const std::filesystem::path& file);
  void choose_current_pages();
  void name_services();
  void add_service(const Page& page, System& system);
  void add_message_page(const Page& page, System& system);
  void add_domain(const Page& page, System& system);
  [[nodiscard]] std::string domain_of_system(const Page& page);
  /// The entries of a list of ids, or of objects with an `id`.
  [[nodiscard]] std::vector<std::pair<std::string, Value>> pointers(const Value& list, const Page& page);
  /// Adds the message and an operation for it, unless the service has them. Returns the place of the operation.
  std::size_t add_use(Application& application, bool sent, const std::string& id, const Value& at, System& system);
  [[nodiscard]] const Page* page_above(const std::filesystem::path& file, Kind kind = Kind::none) const;
  [[nodiscard]] Claim claim_of(const std::string& service) const;

  Documents& documents_;
  std::vector<Page> pages_;
  std::vector<std::filesystem::path> older_pages_;
  std::map<std::filesystem::path, const Page*> by_folder_;
  std::map<std::string, const Page*> messages_;       ///< by id
  std::map<std::string, std::string> service_names_;  ///< by comparable() id and name
  std::map<std::string, bool> connected_;             ///< whether each service sends or receives anything
  std::map<std::tuple<std::string, bool, std::string>, std::size_t> uses_;
};

}  // namespace quadrille::asyncapi
