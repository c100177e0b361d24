// The manual page that is made of a program's description and options.
#include "runtime/config/manual.hpp"

#include <gtest/gtest.h>

namespace quadrille::runtime {
namespace {

class ManualPage : public ::testing::Test {
 protected:
  ManualPage() {
    app_.set_help_flag();
    app_.require_subcommand(1);
    app_.add_subcommand("zap", "Removes\nit\n\nFor good.");
    app_.add_subcommand("secret", "Hidden.")->group("");
    command_ =
        app_.add_subcommand("copy", "Copies a_b. Never `a_b` or <c*>.\n  copy -a\n  .x \\\n'Twice'\nover.\n\nDone.");
    command_->add_option("from", text_, "Source")->required();
    auto* level = command_->add_option("-l,--level", number_, "How\nhard.")->check(CLI::Range(1, 5))->default_str("2");
    auto* tags = command_->add_option("--tag", texts_)->envname("TAG")->check(CLI::IsMember({"a", "b"}));
    command_->add_flag("--hidden")->group("");
    auto* one = command_->add_subcommand("one", "Only one.");
    one->add_option_group("Group")->add_option("--to", text_, "Target")->check(CLI::ExistingFile);
    one->add_option("--size", number_)->check(CLI::PositiveNumber);
    one->add_option("--skip", texts_, "It may be repeated")->check(CLI::Validator([](auto&) { return ""; }, "ODD"));
    auto* deep = one->add_subcommand("deep", "Further down.");
    deep->add_option("--path", text_, "Any")->check(CLI::ExistingPath);
    deep->add_option("--in", text_, "Folder")->check(CLI::ExistingDirectory);
    command_->add_flag("--force")->description("Anyway")->needs(level)->excludes(tags);
  }

  std::string text_;
  std::vector<std::string> texts_;
  int number_ = 0;
  CLI::App app_{"Keeps files.\n\nExit code: 0, or\n1 after a fault.", "my-tool"};
  CLI::App* command_ = nullptr;
};

TEST_F(ManualPage, OfAProgramListsItsCommands) {
  EXPECT_EQ(manual_page(app_, ManualFormat::roff, {"1.2", "2030-01-31"}),
            R"(.TH MY\-TOOL 1 "2030-01-31" "quadrille 1.2" "Quadrille"
.SH NAME
my\-tool \- Keeps files
.SH SYNOPSIS
.EX
my\-tool [OPTIONS] COMMAND
.EE
.SH DESCRIPTION
Keeps files.
.SH OPTIONS
.SH COMMANDS
.TP
\fBmy\-tool\-copy\fR
Copies a_b.
.TP
\fBmy\-tool\-zap\fR
Removes it.
.SH EXIT STATUS
0, or 1 after a fault.
)");
}

TEST_F(ManualPage, OfACommandHasItsOptionsAndTheCommandsBelowIt) {
  EXPECT_EQ(manual_page(*command_, ManualFormat::markdown, {}), R"(## my-tool-copy

```text
my-tool copy [OPTIONS] from [COMMAND]
```

Copies a\_b. Never `a_b` or \<c\*>.

```text
copy -a
.x \
```

'Twice' over.

Done.

- `from`: Source. Required.
- `-l, --level INT`: How hard. Range: 1 to 5. Default: 2.
- `--tag {a,b}`: May be repeated. Not together with --force. Environment: TAG.
- `--force`: Anyway. Needs --level. Not together with --tag.

### my-tool copy one

Only one.

- `--size INT`: Must be positive.
- `--skip TEXT`: It may be repeated. Takes: ODD.
- `--to FILE`: Target.

### my-tool copy one deep

Further down.

- `--path PATH(existing)`: Any.
- `--in DIR`: Folder.

### Exit status

0, or 1 after a fault.
)");
  const auto roff = manual_page(*command_, ManualFormat::roff, {});
  for (const auto* part :
       {"<c*>.\n.PP\n.EX\ncopy \\-a\n\\&.x \\e\n.EE\n.PP\n\\&'Twice' over.\n.PP\nDone.\n.SH OPTIONS\n",
        ".TP\n\\fB\\-\\-to\\fR \\fIFILE\\fR\nTarget.\n", ".SH SEE ALSO\nmy\\-tool(1)\n"})
    EXPECT_NE(roff.find(part), std::string::npos) << part << " in " << roff;
}

}  // namespace
}  // namespace quadrille::runtime
