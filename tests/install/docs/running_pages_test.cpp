// Runs the manual's `running` blocks in the example project, in which the orders 2 and 3 are stuck.
#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/probe.hpp"
#include "page_blocks.hpp"
#include "support/places.hpp"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <csignal>
#include <fstream>
#include <regex>
#include <set>

namespace quadrille::docs {
namespace {

namespace fs = std::filesystem;

class RunningShop {
 public:
  RunningShop() {
    // The example's sources are those of the program `purchase`, so it need not be compiled again.
    shell("quadrille new project --example --folder " + folder_.path().string());
    fs::create_directories(project_ / "build/bin");
    fs::copy_file(binaries() / "purchase", project_ / "build/bin/webshop");
    const auto output = folder_.path() / "terminal";
    terminal_.emplace(
        embedded::Command{.arguments = {(binaries() / "quadrille").string(), "dev", "run", "--project", "."},
                          .environment = {},
                          .output = output,
                          .directory = project_});
    embedded::await([&] { return content(output).find("Ctrl-C") != std::string::npos; }, std::chrono::seconds(60));
    order_piano("2");
    embedded::await(
        [&] {
          const auto list = run("quadrille parked list --participant shipping --format json");
          const auto all = nlohmann::json::parse(list.output, nullptr, false);
          if (!all.is_array() || all.empty()) return false;
          environment_["MESSAGE"] = all.front().at("message_id");
          return true;
        },
        std::chrono::seconds(30));
    order_piano("3");
  }
  ~RunningShop() {
    terminal_->signal(SIGINT);
    terminal_->wait(std::chrono::seconds(60));
  }
  RunningShop(const RunningShop&) = delete;
  RunningShop& operator=(const RunningShop&) = delete;

  [[nodiscard]] Answer run(const std::string& script) const {
    return shell("cd " + project_.string() + "\n. .dev/env\n" + script, environment_);
  }

 private:
  void order_piano(const std::string& id) const {
    const auto answer = run("curl -sSf $ORDER_URL/orders -H 'Idempotency-Key: " + id + R"(' -d '{"order_id": ")" + id +
                            R"(", "account": "ada", "item": "piano", "cents": 400000}')");
    EXPECT_EQ(answer.exit_code, 0) << answer.output << content(folder_.path() / "terminal");
  }

  embedded::TemporaryFolder folder_;
  fs::path project_ = folder_.path() / "webshop";
  std::map<std::string, std::string> environment_;
  std::optional<embedded::ChildProcess> terminal_;
};

/// Empty where the block does and says what the page tells, else what it does instead.
std::string complaint(const RunningShop& shop, const Block& block, const std::string& shown) {
  const auto apply_diff = (root() / "tests/install/docs/apply_diff").string();
  const auto answer = shop.run(block.is("diff") ? apply_diff + " <<'END'\n" + block.text + "END" : block.text);
  if (answer.exit_code != (block.is("fails") ? 1 : 0))
    return "exit code " + std::to_string(answer.exit_code) + "\n" + answer.output;
  const auto line = missing_line(shown, answer.output);
  return line.empty() ? "" : "no line\n" + line + "\nin\n" + answer.output;
}

/// Prometheus's text as a table: name, labels, help.
std::string metrics_table(const std::string& text) {
  std::map<std::string, std::string> rows;
  const std::regex help("# HELP (\\w+) ([^\n]+)");
  for (std::sregex_iterator found(text.begin(), text.end(), help), end; found != end; ++found) {
    const auto name = (*found)[1].str();
    std::smatch series;
    std::string labels;
    if (std::regex_search(text, series, std::regex("\n" + name + "\\{([^\n]*)\\} "))) {
      const auto all = series[1].str();
      const std::regex label("(\\w+)=");
      for (std::sregex_iterator one(all.begin(), all.end(), label); one != end; ++one)
        labels += (labels.empty() ? "`" : ", `") + (*one)[1].str() + "`";
    }
    rows[name] = "| `" + name + "` | " + labels + " | " + (*found)[2].str() + " |\n";
  }
  std::string table = "All are gauges.\n\n| metric | labels | meaning |\n|---|---|---|\n";
  for (const auto& [name, row] : rows) table += row;
  return table;
}

TEST(Pages, HaveCommandsThatDoAndSayInARunningShopWhatTheyTell) {
  RunningShop shop;
  // While a saga waits and is stuck, so that every series is there. The tracker can hear of either first.
  expect_reference("tracker-metrics.md", "Metrics of the tracker",
                   metrics_table(shop.run("until told=$(curl -sf $QUADRILLE_TRACKER/metrics) &&\n"
                                          "  grep -q 'saga_stuck.*business' <<< \"$told\" &&\n"
                                          "  grep -q '^saga_waiting' <<< \"$told\"; do sleep 0.05; done\n"
                                          "echo \"$told\"")
                                     .output));
  const auto all = blocks();
  std::size_t count = 0;
  for (std::size_t at = 0; at < all.size(); ++at) {
    const auto& block = all[at];
    if (!block.is("running")) continue;
    const bool has_output = at + 1 < all.size() && all[at + 1].is("output");
    const auto shown = has_output ? all[at + 1].text : "";
    std::string wrong;
    const auto right = [&] { return (wrong = complaint(shop, block, shown)).empty(); };
    // These only read, and show what is published, acknowledged and answered at that moment.
    const bool glances = block.text.starts_with("quadrille status") || block.text.starts_with("quadrille parked list");
    const bool patient = glances || block.is("await");
    EXPECT_TRUE(patient ? embedded::await(right, std::chrono::seconds(30)) : right()) << block.page << "\n"
                                                                                      << block.text << wrong;
    ++count;
  }
  EXPECT_GT(count, 10U);
}

TEST(Pages, SayWhereToGoForEveryAlert) {
  const auto page = content(pages() / "operate/monitoring.md");
  const auto rules = content(root() / "compose" / "prometheus" / "alerts.yml");
  const std::regex alert(R"(- alert: (\w+))");
  std::size_t count = 0;
  for (std::sregex_iterator found(rules.begin(), rules.end(), alert), end; found != end; ++found, ++count)
    EXPECT_TRUE(std::regex_search(page, std::regex("\\| ([^|]*, )?" + (*found)[1].str() + "[ ,]"))) << (*found)[1];
  EXPECT_GT(count, 10U);
}

}  // namespace
}  // namespace quadrille::docs
