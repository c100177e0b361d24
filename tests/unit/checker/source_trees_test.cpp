// Which .proto files are read from random folders, and under which names.
#include "checker/import_roots.hpp"
#include "checker/load.hpp"
#include "checker/proto_files.hpp"
#include "support/input_files.hpp"
#include "unit/asyncapi/random_text.hpp"

#include <set>

namespace quadrille::checker::source_trees {
namespace {

using SourceTrees = InputFiles;
using Names = std::map<std::filesystem::path, std::string>;

/// Each file has a name that leads back to it from a root. Of several such names, it has one that is imported.
void expect_import_names(const SourceLayout& layout, const Names& imports) {
  std::set<std::string> imported;
  for (const auto& [file, name] : imports)
    if (layout.inputs.contains(file)) imported.insert(name);
  for (const auto& [file, name] : layout.inputs) {
    std::set<std::string> possible;
    for (const auto& root : layout.roots)
      if (is_within(file, root)) possible.insert(file.lexically_relative(root));
    EXPECT_THAT(possible, testing::Contains(name)) << file;
    const bool may_be_imported = std::ranges::find_first_of(possible, imported) != possible.end();
    EXPECT_EQ(imported.contains(name), may_be_imported) << file << " is named " << name;
  }
}

/// Only a buf file can exclude a file below the path.
void expect_inputs(const SourceLayout& layout, const std::filesystem::path& path, bool has_buf_file) {
  std::size_t read = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path)) {
    if (entry.path().extension() != ".proto") continue;
    read += layout.inputs.count(entry.path());
    EXPECT_TRUE(has_buf_file || layout.inputs.contains(entry.path())) << entry.path();
  }
  EXPECT_EQ(layout.inputs.size(), read);
}

TEST_F(SourceTrees, AreReadCompletelyUnderTheNamesThatTheyImport) {
  const std::map<std::string, std::string> rules{
      {"folder", "<one|one|two|one/api|two/api>"},
      {"name", "<|tea/|tea/|api/tea/><cup|pot>.proto"},
      {"buf",
       "<version: v2|directories: [one, two]|modules: [{path: one, excludes: [one/api]}, {path: two/api}]|build: "
       "{roots: [api]}|build: {excludes: [<api|two>]}|modules: <one|[one]|[{path: [one]}]>|[one]>"}};
  int layouts = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomText random(seed, rules);
    const auto tree = std::to_string(seed) + "/";
    write(tree + ".git", "");
    const auto add = [&](const std::string& place, const std::string& content) {
      const auto file = tree + random(place);
      return write(file, random(content));
    };
    Names imports;
    for (int i = 0; i < 3; ++i) {
      const auto name = random("%name;");
      add("%folder;/" + name, "syntax = 'proto3';<|| // a copy| option java_package = 'a';>");
      const auto imported = random("<|||||||||./>") + name;
      imports[add("%folder;/user" + std::to_string(i) + ".proto", "syntax = 'proto3';\n import '" + imported + "';")] =
          imported;
    }
    const bool has_buf_file = seed % 3 == 0;
    if (has_buf_file) add("<buf.work|buf|one/buf>.yaml", "%buf;");
    std::vector<std::filesystem::path> roots;
    for (int i = 0; seed % 4 == 1 && i < 3; ++i) roots.emplace_back(at(tree + random("<%folder;|%folder;|>")));
    const std::filesystem::path path = at(tree + random("<||one|one/api>"));
    if (!exists(path)) continue;
    try {
      const auto layout = find_layout({path}, roots);
      ++layouts;
      expect_inputs(layout, path, has_buf_file);
      expect_import_names(layout, roots.empty() ? imports : Names());
      const Contracts contracts({path}, roots);
      for (const auto& fault : contracts.reading().faults)
        EXPECT_FALSE(fault.location.file.empty() || fault.repair.empty()) << fault.what;
    } catch (const std::runtime_error& error) {
      const auto cause =
          testing::AnyOf(HasSubstr("below none of the import roots"), HasSubstr("buf"), HasSubstr("no .proto file"));
      EXPECT_THAT(error.what(), cause);
    }
  }
  EXPECT_GT(layouts, 60);
}

TEST_F(SourceTrees, HaveEachFaultOnceAndAtMost200) {
  for (const int count : {2, 201}) {
    std::string fields;
    for (int i = 1; i <= count; ++i) fields += " Lost f" + std::to_string(i) + " = " + std::to_string(i) + ";";
    write("bad/cup.proto", "syntax = 'proto3'; message Cup {" + fields + " }");
    write("bad/user.proto", "syntax = 'proto3'; import 'cup.proto';");
    EXPECT_EQ(std::ssize(Contracts({at("bad")}, {}).reading().faults), std::min(count, 200));
  }
}

}  // namespace
}  // namespace quadrille::checker::source_trees
