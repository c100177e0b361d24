// Which files are read as AsyncAPI, and which values they have.
#include "support/input_files.hpp"

#include "checker/asyncapi/application.hpp"
#include "checker/asyncapi/discovery.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/rows.hpp"

#include <set>

namespace quadrille::asyncapi::input_files {
namespace {

using printed::row;

class AsyncApiFiles : public InputFiles {
 protected:
  /// For each file, a letter for the list that has it, or for the severity of its finding. `messages` gets their texts.
  static std::string sorted(const std::vector<std::filesystem::path>& paths,
                            const std::vector<std::filesystem::path>& files, std::set<std::string>& messages) {
    Documents documents;
    std::map<std::filesystem::path, char> letters;
    try {
      const auto found = find_input(paths, documents);
      for (const auto& [letter, list] :
           {std::pair{'p', &found.pages}, std::pair{'c', &found.catalogs}, std::pair{'0', &found.empty_catalogs},
            std::pair{'o', &found.others}, std::pair{'b', &found.beside_contracts}})
        for (const auto& file : *list) letters[file] = letter;
      for (const auto& one : found.documents)
        letters[one.file] = std::holds_alternative<InputError>(one.content) ? 'x' : one.named ? 'D' : 'd';
    } catch (const std::runtime_error&) {
      return std::string(files.size(), '!');
    }
    for (const auto& finding : documents.findings()) {
      letters[finding.location.file] = name_of(finding.severity)[0];
      // The words of the parsers differ between their versions.
      messages.insert(row(finding.code, finding.message, "|", finding.hint.substr(0, finding.hint.find(':'))));
    }
    std::string line;
    for (const auto& file : files) line += letters.contains(file) ? letters[file] : '.';
    return line;
  }

  /// The whole value with its keys and positions.
  static std::string shown(const Value& value) {
    auto text = std::string(value.key) + "@" + std::to_string(value.node->line) + ":" +
                std::to_string(value.node->column) + "=" + (value.exists() ? value.text() : "null");
    if (value.size() == 0) return text;
    for (const auto& child : value.children()) text += "(" + shown(child) + ")";
    return text;
  }

  /// What the entry `x` of a file leads to, or the problem.
  [[nodiscard]] std::string x_in(const std::string& name, const std::string& text) const {
    Documents documents;
    try {
      return shown(documents.resolve(documents.open(write(name, text))["x"]));
    } catch (const InputError& error) {
      return replaced(error.what(), {{at(""), ""}});
    }
  }
};

// A line has the letters for a folder, for each file named beside a document, for a folder with contracts, and for two
// folders with one file.
TEST_F(AsyncApiFiles, AreSortedByTheirNamesAndContents) {
  const std::string names =
      "a.yaml b.YML c.json d-lock.yaml .e.yaml .asyncapi.yaml f.yaml.j2 g.avsc h.proto i.txt j.mdx flows/k/l.md "
      ".git/m.yaml node_modules/n.yaml .eventcatalog-core/o.yaml services/p/index.md services/p/docs/index.md "
      "events/group/q/index.mdx domains/group/r/index.md systems/group/s/index.md services/p/versioned/1/index.md "
      "eventcatalog.config.js";
  const auto document = write("document.yaml", "asyncapi: 3.0.0");
  std::string table;
  std::set<std::string> messages;
  for (const std::string content :
       {"asyncapi: 3.0.0", "{asyncapi: v3, info: {}}", "asyncapi: v3", "asyncapi: [", "asyncapi: 3.0.0\na: [",
        "a: [\nasyncapi: 3.0.0", "a: [\n  asyncapi: 3.0.0", "{\n  \"asyncapi\": \"3.0.0\",", "asyncapi:\n  3a: [",
        "asyncapi 3: [", "{info: {}, channels: {}}", "{channels: {}}", "uses: asyncapi", " \n", "\n---\nsends: []\n---",
        "---\nconsumers: []\n---", "---\nid: a\n---\nreceives: x", "a\nproducers: []"}) {
    std::vector<std::filesystem::path> files;
    std::istringstream words(names);
    for (std::string name; words >> name;) files.emplace_back(write("all/" + name, content));
    auto line = " " + sorted({at("all")}, files, messages) + " ";
    for (const auto& file : files) line += sorted({document, file}, {file}, messages);
    write("all/z.proto", "import 'quadrille/v1/options.proto';");
    line += " " + sorted({at("all")}, files, messages);
    std::filesystem::remove(at("all/z.proto"));
    for (const std::filesystem::path file : {write("lone/a.yaml", content), write("site/events/a/index.md", content)})
      line += " " + sorted({file.parent_path()}, {file}, messages);
    table += replaced(content, {{"\n", "|"}}) + ":" + line + "\n";
  }
  for (const auto& message : messages) table += message;
  expect_golden("sorted-files.txt", table);
}

TEST_F(AsyncApiFiles, HaveTheValuesOfTheirAliasesAndReferences) {
  write("my parts.yaml", "a/b: {c~d: [first, second]}\nnext: {$ref: '#/a~1b'}");
  write("whole.yaml", "word");
  write("Loan.avsc", R"({"type": "record", "name": "Loan"})");
  const auto reference = [](const std::string& target) { return "x: {$ref: '" + target + "'}"; };
  const std::string lost = "' has no target; correct the path";
  for (const auto& [text, expected] : Replacements{
           {"a: &a {k: 1}\nb: &b {k: 2, l: 3, m: 4}\nx: {<<: [*a, *b], m: 5}", "x@3:1=(k@1:8=1)(l@2:14=3)(m@3:19=5)"},
           {"a: &a {k: 1}\nx: {<<: *a, ~: ~}", "x@2:1=(k@1:8=1)(null@2:13=null)"},
           {"%YAML 1.2\n---\n# a\n\nx: 1\n...\n # b\n---\n", "x@5:1=1"},
           {"x: 1\n---\ny: 2", "a.yaml: several YAML documents; put each into its own file"},
           {"x: 1\ny: {k: 1,\n  k: 2}", "a.yaml:3:3: invalid YAML: duplicate key 'k'; remove one"},
           {"```yaml\nx: 1", "a.yaml: remove the Markdown fence around the document"},
           {reference("whole.yaml"), "x@1:1=word"},
           {reference("my%20parts.yaml#/a~1b/c~0d/1"), "@1:20=second"},
           {reference("my parts.yaml#/next/c~0d/0"), "@1:13=first"},
           {reference("my parts.yaml#/next/$ref"), "$ref@2:8=#/a~1b"},
           {reference("my parts.yaml#/next/c~0d/2"), "a.yaml:1:5: $ref 'my parts.yaml#/next/c~0d/2" + lost},
           {reference("my parts.yaml#/next/c~0d/0x"), "a.yaml:1:5: $ref 'my parts.yaml#/next/c~0d/0x" + lost},
           {reference("Loan.avsc#/Loan"), "x@1:1=(name@1:20=Loan)(type@1:2=record)"},
           {reference("Loan.avsc#/Debt"), "a.yaml:1:5: $ref 'Loan.avsc#/Debt" + lost},
           {reference("lost.yaml"), "a.yaml:1:5: $ref 'lost.yaml': there is no file lost.yaml"},
           {reference("#/x"), "a.yaml:1:5: $ref '#/x' is circular; point it at a definition"}})
    EXPECT_EQ(x_in("a.yaml", text), expected) << text;
  EXPECT_EQ(x_in("a.json", "{\"x\":\n\t{\"b\": [1, null,\n true], \"a\": \"\\\"\\u00e4\"}}"),
            "x@1:2=(a@3:9=\"ä)(b@2:3=(@2:9=1)(@2:12=null)(@3:2=true))");
}

TEST_F(AsyncApiFiles, MayUseUpEachLimitButNotExceedIt) {
  const auto file =
      write("a.yaml", "{asyncapi: 2.6.0, x-a: &a [" + repeated("abcdefgh, ", 30) + "], x-b: [" + repeated("*a, ", 30) +
                          "], channels: {c: {publish: {message: {oneOf: [{name: A}, {name: B}]}}}}}");
  const auto left_of = [&](const Budget& budget) {
    Documents documents;
    documents.budget() = budget;
    System system;
    read_application(documents, {documents.open(file), "a"}, system);
    return documents.budget();
  };
  const auto left = left_of({});
  for (const auto limit :
       {&Budget::values, &Budget::bytes, &Budget::added_values, &Budget::added_bytes, &Budget::messages}) {
    Budget budget;
    budget.*limit -= left.*limit;
    EXPECT_EQ(left_of(budget).*limit, 0);
    --(budget.*limit);
    EXPECT_THROW(left_of(budget), InputError);
  }
}

}  // namespace
}  // namespace quadrille::asyncapi::input_files
