#include "checker/asyncapi/input.hpp"

#include "checker/asyncapi/catalog.hpp"
#include "checker/asyncapi/discovery.hpp"
#include "checker/asyncapi/names.hpp"
#include "checker/asyncapi/publish_meaning.hpp"

#include <algorithm>

namespace quadrille::asyncapi {
namespace {

constexpr const char* observed_caption =
    "Observed on a NATS server, not declared. This is a draft, and rare messages may be missing.";

Design finish_design(System& system, const Documents& documents) {
  std::ranges::sort(system.applications, {},
                    [](const Application& one) -> const auto& { return one.participant.name; });
  auto design = design_of(system);
  design.notices.insert(design.notices.end(), documents.findings().begin(), documents.findings().end());
  return design;
}

void report_unread(const Account& account, const std::string& file, const std::string& hint, Design& design) {
  for (const auto& name : account.unread)
    design.notices.push_back({skipped_file,
                              checker::Severity::warning,
                              {file.empty() ? name : file},
                              name + " could not be read completely",
                              hint,
                              {},
                              {name},
                              ""});
}

void explain_guesses(const System& system, Account& account) {
  if (std::ranges::any_of(system.messages, [](const Message& message) { return !message.guess.empty(); }))
    account.caption.emplace_back("The sender of a dashed line is a guess. `quadrille check` gives the reasons.");
}

class InputReader {
 public:
  InputReader(Documents& documents, const FoundInput& found)
      : documents_(documents), found_(found), catalog_(documents, found.pages) {}

  Input read(std::optional<bool> publish_sends) {
    catalog_.add_to(system_);
    for (const auto& document : found_.documents) add_source(document);
    replace_default_titles(sources_);
    std::ranges::stable_sort(sources_, {}, &Source::service);
    const auto meanings = choose_publish_meanings(documents_, sources_, publish_sends);
    std::erase_if(sources_, [&](const Source& source) { return !add_application(source); });
    if (system_.applications.empty()) fail_for_nothing();
    auto& design = input_.design.emplace(finish_design(system_, documents_));
    design.name = system_name(found_);
    account_for_omissions();
    report_unread(input_.account, "", "if the pages of this catalog are generated, generate them first", design);
    if (!input_.account.caption.empty() || !found_.pages.empty()) account_for_reading();
    note_other_files();
    explain_publish_meanings(meanings, sources_, input_.account);
    if (std::ranges::any_of(sources_, &Source::is_observed)) input_.account.caption.emplace_back(observed_caption);
    explain_guesses(system_, input_.account);
    note_shared_titles();
    return std::move(input_);
  }

 private:
  void add_source(const FoundDocument& document) {
    auto claim = document.named ? Catalog::Claim() : catalog_.claim_by_folder(document.file);
    try {
      if (!claim.replaces_it) {
        if (const auto* error = std::get_if<InputError>(&document.content)) throw InputError(*error);
        const auto& root = std::get<Value>(document.content);
        const auto title = title_of_document(documents_, root);
        if (!document.named && claim.service.empty()) claim = catalog_.claim_by_title(title);
        if (!claim.replaces_it) sources_.push_back({root, first_text({claim.service, title})});
      }
      if (claim.replaces_it) replaced_.push_back(document.file);
    } catch (const InputError& error) {
      report_damage(document.file, error);
    }
  }

  bool add_application(const Source& source) {
    try {
      read_application(documents_, source, system_);
      return true;
    } catch (const InputError& error) {
      report_damage(source.root.file->path, error);
      return false;
    }
  }

  void report_damage(const std::filesystem::path& file, const InputError& error) {
    if (input_.damage.empty()) input_.damage = error.what();
    const bool elsewhere = error.location.file != file.string();
    documents_.report(skipped_file, checker::Severity::error,
                      elsewhere ? contract::Location{file.string()} : error.location, file.filename().string(),
                      "this document cannot be read and is left out", elsewhere ? error.what() : error.problem);
  }

  [[noreturn]] void fail_for_nothing() const {
    if (!input_.damage.empty()) throw std::runtime_error(input_.damage);
    for (const auto& finding : documents_.findings())
      if (finding.severity == checker::Severity::error) throw InputError(finding.location, finding.hint);
    throw std::runtime_error((found_.empty_catalogs.empty() ? found_.pages : found_.empty_catalogs).front().string() +
                             ": the catalog has no page services/NAME/index.md or index.mdx; if its pages are "
                             "generated, generate them first");
  }

  void account_for_omissions() {
    std::set<std::filesystem::path> skipped;
    std::set<std::filesystem::path> incomplete;
    for (const auto& finding : documents_.findings())
      if (finding.severity >= checker::Severity::warning)
        (finding.code == skipped_file ? skipped : incomplete).insert(finding.location.file);
    std::erase_if(incomplete, [&](const auto& file) { return skipped.contains(file); });
    auto& account = input_.account;
    // The findings give the causes.
    if (!skipped.empty())
      account.caption.push_back("Left out: " + count_of(skipped.size(), "unreadable file") + " (" +
                                some_files({skipped.begin(), skipped.end()}) + ").");
    if (!incomplete.empty())
      account.caption.push_back("Read only in part: " + some_files({incomplete.begin(), incomplete.end()}) + ".");
    account.leave_out_files(count_of(replaced_.size(), "AsyncAPI document"), replaced_,
                            "because the catalog's pages describe the same services");
    account.leave_out_files(count_of(catalog_.older_pages().size(), "older version"), catalog_.older_pages(),
                            "because the catalog has newer pages");
    account.leave_out_files(count_of(found_.empty_catalogs.size(), "catalog"), found_.empty_catalogs,
                            "because no pages were found");
    account.unread.assign(found_.empty_catalogs.begin(), found_.empty_catalogs.end());
  }

  /// They are no contracts, so the picture does not name them.
  void note_other_files() {
    auto others = found_.others;
    std::erase_if(others, [&](const auto& file) { return documents_.is_referenced(file) || catalog_.contains(file); });
    if (others.empty()) return;
    input_.account.notes.push_back(
        "left out " + count_of(others.size(), "other file") +
        ", because only AsyncAPI and catalogs are read: " + some_of({others.begin(), others.end()}, 1000));
  }

  void account_for_reading() {
    std::vector<std::string> parts;
    if (catalog_.services() > 0) parts.push_back("an EventCatalog with " + count_of(catalog_.services(), "service"));
    if (!sources_.empty()) parts.push_back(count_of(sources_.size(), "AsyncAPI document"));
    const auto read = some_of(parts, SIZE_MAX);
    auto& [caption, notes, unread] = input_.account;
    caption.insert(caption.begin(), "Read: " + read + ".");
    notes.insert(notes.begin(), "read " + read);
  }

  void note_shared_titles() {
    for (std::size_t first = 0, i = 1; i < sources_.size(); ++i) {
      if (sources_[i].service != sources_[first].service)
        first = i;
      else
        input_.account.notes.push_back(sources_[first].root.file->path.string() + " and " +
                                       sources_[i].root.file->path.string() +
                                       " have the same info.title and are read as one service, " + sources_[i].service);
    }
  }

  Documents& documents_;
  const FoundInput& found_;
  Catalog catalog_;
  System system_;
  std::vector<Source> sources_;
  std::vector<std::filesystem::path> replaced_;  ///< by pages of the catalog
  Input input_;
};

}  // namespace

Input read_input(const std::vector<std::filesystem::path>& paths, std::optional<bool> publish_sends) {
  Documents documents;
  const auto found = find_input(paths, documents);
  if (!found.is_empty()) return InputReader(documents, found).read(publish_sends);
  Input contracts;
  contracts.account.leave_out_files(count_of(found.beside_contracts.size(), "AsyncAPI or catalog file"),
                                    found.beside_contracts, "because Quadrille contracts in the same folder are read");
  return contracts;
}

Input read_observation(const Observation& observation) {
  Documents documents;
  System system;
  for (const auto& service : observation.services) {
    const auto root = documents.adopt(observation.server, parse_generated_json(service.document));
    read_application(documents, {root, service.name}, system);
  }
  auto design = finish_design(system, documents);
  design.name = "Services on " + observation.server.substr(observation.server.find_last_of("/@") + 1);
  report_unread(observation.account, observation.server,
                "check that this stream is online, and that the NATS user may list its consumers and get its messages",
                design);
  Input input{std::move(design), observation.account, ""};
  explain_guesses(system, input.account);
  input.account.caption.insert(input.account.caption.begin(), observed_caption);
  return input;
}

}  // namespace quadrille::asyncapi
