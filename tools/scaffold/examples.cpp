#include "scaffold/examples.hpp"

#include "scaffold/containers.hpp"
#include "scaffold/short_project.hpp"
#include "scaffold/story.hpp"
#include "support/data/data_folder.hpp"

#include <regex>
#include <stdexcept>
#include <vector>

namespace quadrille::scaffold {
namespace {

namespace fs = std::filesystem;

/// The project name in the files of tools/scaffold/example.
constexpr const char* purchase_project = "webshop";

/// The contracts, services or migrations of an example.
fs::path example_folder(const std::string& kind, const std::string& example) {
  return data::folder("examples") / kind / example;
}

void copy_short_form(Edits& edits, const std::string& example) {
  const auto contract = example + ".proto";
  edits.create(fs::path("contracts") / contract, Edits(example_folder("contracts", example)).text(contract));
  Edits code(example_folder("services", example));
  for (const fs::path file : {short_project::code_file, short_project::tests_file, short_project::main_file})
    edits.create(file, code.text(file.filename()));
}

/// The files below these subfolders of `source`, relative to `source`.
std::vector<fs::path> files_below(const fs::path& source, const std::vector<std::string>& subfolders) {
  std::vector<fs::path> paths;
  for (const auto& subfolder : subfolders)
    for (const auto& entry : fs::recursive_directory_iterator(source / subfolder))
      if (entry.is_regular_file())
        paths.push_back(entry.path().lexically_normal().lexically_relative(source.lexically_normal()));
  return paths;
}

void copy_purchase(Edits& edits, const Project& project) {
  const auto source = data::folder("example");
  const auto renamed = [&](const std::string& text) {
    return std::regex_replace(text, std::regex(purchase_project), project.name());
  };
  std::vector<std::string> subfolders{"migrations"};
  if (project.form() == Form::long_form)
    subfolders.insert(subfolders.end(), {"contracts", "services"});
  else
    copy_short_form(edits, "purchase");
  Edits originals(source);
  for (const auto& path : files_below(source, subfolders)) {
    if (path == long_story_file)
      edits.set(path, renamed(originals.text(path)));
    else
      edits.create(renamed(path.string()), renamed(originals.text(path)));
  }
  for (const auto* participant : example_participants) add_containers(edits, project, participant);
}

void add_card_containers(Edits& edits, const Project& project) {
  for (const auto* participant : example_participants) add_containers(edits, project, participant);
  edits.replace(compose_file, "payment.conf\"]\n    ports: [\"127.0.0.1::8080\"]\n\n", R"(payment.conf"]
    environment: {<<: *environment, QUADRILLE_BANK_URL: "http://127.0.0.1:9000"}
    network_mode: service:bank

  # The local provider listens on loopback only, so payment shares its network. For a real provider, change
  # QUADRILLE_BANK_URL, delete network_mode, and move `ports` to payment. Mount its token, and name that file in
  # QUADRILLE_BANK_TOKEN_FILE.
  bank:
    <<: *image
    command: ["local-bank"]
    environment: {PORT: "9000"}
    working_dir: /var/tmp
    volumes: ["bank:/var/tmp"]
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1::8080"]

)");
  edits.insert_after_last(compose_file, "volumes: {", "  bank: {},\n");
}

void copy_card(Edits& edits, const Project& project) {
  copy_short_form(edits, "card");
  const auto source = example_folder("services", "card");
  Edits originals(source);
  for (const auto& path : files_below(source, {"local_providers"})) edits.create(path, originals.text(path));
  const auto tables = example_folder("migrations", "card");
  for (const auto& path : files_below(tables, {"."})) edits.create("migrations" / path, Edits(tables).text(path));
  edits.append("README.md", "\n#" + originals.text("README.md"));  // its title becomes a section
  add_card_containers(edits, project);
}

}  // namespace

const Example& find_example(const std::string& name) {
  static const std::array examples{
      Example{.name = "purchase",
              .project = purchase_project,
              .request = R"($ORDER_URL/orders -d '{"account": "ada", "item": "book", "cents": 1200}')",
              .has_long_form = true,
              .copy = copy_purchase},
      Example{
          .name = "card",
          .project = "cardshop",
          .request =
              R"($ORDER_URL/orders -d '{"account": "ada", "cents": 1200, "lines": [{"item": "book", "count": 1}]}')",
          .copy = copy_card}};
  std::string known;
  for (const auto& example : examples) {
    if (example.name == name) return example;
    known += (known.empty() ? "" : " or ") + example.name;
  }
  throw std::runtime_error("there is no example '" + name + "'; choose " + known);
}

}  // namespace quadrille::scaffold
