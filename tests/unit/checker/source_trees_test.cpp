// Which .proto files are read from random folders, and under which names.
#include "checker/import_roots.hpp"
#include "checker/load.hpp"
#include "checker/proto_files.hpp"
#include "support/input_files.hpp"
#include "unit/asyncapi/random_text.hpp"
#include "unit/checker/digests.hpp"

namespace quadrille::checker::source_trees {
namespace {

using SourceTrees = InputFiles;

TEST_F(SourceTrees, KeepTheirRootsNamesAndFaults) {
  const std::map<std::string, std::string> rules{
      {"folder", "<one|one|two|one/api|two/api>"},
      {"name", "<|tea/|tea/|api/tea/><cup|pot>.proto"},
      {"buf",
       "<version: v2|directories: [one, two]|modules: [{path: one, excludes: [one/api]}, {path: two/api}]|build: "
       "{roots: [api]}|build: {excludes: [<api|two>]}|modules: <one|[one]|[{path: [one]}]>|[one]>"}};
  digests::Digests golden("source-trees.txt");
  for (unsigned seed = 0; seed < 100; ++seed) {
    RandomText random(seed, rules);
    const auto tree = std::to_string(seed) + "/";
    write(tree + ".git", "");
    const auto add = [&](const std::string& place, const std::string& content) {
      const auto file = tree + random(place);
      write(file, random(content));
    };
    for (int i = 0; i < 3; ++i) {
      const auto name = random("%name;");
      add("%folder;/" + name, "syntax = 'proto3';<|| // a copy| option java_package = 'a';>");
      add("%folder;/user" + std::to_string(i) + ".proto", "syntax = 'proto3';\n import '<|||||||||./>" + name + "';");
    }
    if (seed % 3 == 0) add("<buf.work|buf|one/buf>.yaml", "%buf;");
    std::vector<std::filesystem::path> roots;
    for (int i = 0; seed % 4 == 1 && i < 3; ++i) roots.emplace_back(at(tree + random("<%folder;|%folder;|>")));
    const std::vector<std::filesystem::path> paths{at(tree + random("<||one|one/api>"))};
    std::string text;
    try {
      const auto layout = find_layout(paths, roots);
      text = digests::row(layout.roots, layout.inputs);
      const Contracts contracts(paths, roots);
      for (const auto& fault : contracts.reading().faults)
        text += digests::row(fault.location.file, fault.location.line, fault.what, fault.repair);
    } catch (const std::runtime_error& error) {
      text += error.what();
    }
    // A file below the working directory has a relative name.
    const auto relative = display_name(at(std::to_string(seed))) + "/";
    golden.add(std::to_string(seed), replaced(text, {{at(tree), ""}, {at(std::to_string(seed)), ""}, {relative, ""}}));
  }
  golden.expect_unchanged();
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
