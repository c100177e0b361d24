// Estates of hundreds of services: they open as an overview, and what cannot be drawn is listed.
#include "bench/estate/estate.hpp"
#include "browser/report/look.hpp"
#include "graph/report/report.hpp"
#include "support/program.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

/// Everybody hears a hub, and most the one before them.
contract::Model hub_system(int participants) {
  contract::Model model;
  for (int i = 0; i < participants; ++i) {
    const auto name = "service" + std::to_string(i);
    contract::Participant participant{.name = name, .owner = "team", .service = name + ".Steps"};
    for (int s = 0; s < 4; ++s) {
      contract::EventType event;
      event.short_name = "Event" + std::to_string(i) + "x" + std::to_string(s);
      event.name = name + ".v1." + event.short_name;
      event.context = event.aggregate = name;
      if (i == 0 && s == 0) {
        event.roles.emplace_back().set_saga("large");
        event.roles.back().set_role(v1::SagaRole::START);
      }
      model.events[event.name] = event;
      contract::Step step;
      step.name = "Step" + std::to_string(s);
      step.participant = name;
      step.service = participant.service;
      step.kind = v1::RETRIABLE;
      step.start = i == 0 ? contract::Start::command : contract::Start::event;
      if (i % 10 == 0 && i > 0)
        step.triggers = {"service0.v1.Event0x0"};
      else if (i > 0)
        step.triggers = {s == 0 ? "service0.v1.Event0x0"
                                : "service" + std::to_string(i - 1) + ".v1.Event" + std::to_string(i - 1) + "x" +
                                      std::to_string(s - 1)};
      step.trigger_fields.assign(step.triggers.size(), "");
      step.outcomes.push_back({false, false, {event.short_name}, {event.name}});
      participant.steps.push_back(step);
    }
    model.participants.push_back(participant);
  }
  std::ranges::sort(model.participants, {}, &contract::Participant::name);
  return model;
}

std::string report_of(const contract::Model& model) {
  const checker::Graph graph(model);
  report::Report input{graph, {}, {}};
  for (const auto& saga : checker::sagas(graph)) input.sagas.push_back({saga, {}});
  return report::as_html(input);
}

/// Measures the first view, and collects the services that its links and those of its groups lead to.
void expect_readable_at_first_sight(const std::string& report, int services, bool grouped, bool asyncapi) {
  const auto look = look_at(report, R"(
    await settle();
    if (page().getElementById('main').dataset.view === 'saga') await go('#/services');
    const box = page().querySelector('.picture');
    const svg = box.querySelector('svg');
    const sizes = [...svg.querySelectorAll('text')].map((one) => parseFloat(frame.getComputedStyle(one).fontSize) * one.getScreenCTM().a);
    const seen = {overflow: page().documentElement.scrollWidth - 1440, smallest: Math.min(...sizes),
                  sagas: /participant|saga/i.test(page().body.innerText)};
    const links = (view) => [...page().querySelectorAll('.picture a')].map((one) => one.getAttribute('href')).filter((href) => href.startsWith(view));
    const reached = new Set(links('#/services/'));
    const groups = links('#/group/');
    for (const group of groups) {
      await go(group);
      for (const service of links('#/services/')) reached.add(service);
    }
    await go([...reached].at(-1));
    return {...seen, groups: groups.length, reached: reached.size, focus: page().querySelectorAll('.picture .focus').length};
  )",
                            1440);
  ASSERT_FALSE(look.answer.contains("failed")) << look.answer;
  EXPECT_EQ(look.console, "");
  EXPECT_LE(look.answer["overflow"], 0);
  EXPECT_GE(look.answer["smallest"], 12);
  EXPECT_EQ(look.answer["groups"] > 1, grouped);
  EXPECT_EQ(look.answer["sagas"], !asyncapi);
  EXPECT_EQ(look.answer["reached"], services);
  EXPECT_EQ(look.answer["focus"], 1);
}

TEST(ReportSize, FirstViewIsLegibleAndEveryServiceIsTwoClicksAway) {
  for (const int services : {5, 50, 500}) {
    SCOPED_TRACE(services);
    const embedded::TemporaryFolder folder;
    estate::generate_asyncapi(1, static_cast<std::size_t>(services)).write(folder.path() / "system");
    ASSERT_EQ(tool({"graph", folder.path() / "system", "-o", folder.path() / "report.html"}).exit_code, 0);
    expect_readable_at_first_sight(content(folder.path() / "report.html"), services, services > 5, true);
  }
}

TEST(ReportSize, ServicesOfOneOwnerAndFolderAreGroupedByName) {
  expect_readable_at_first_sight(report_of(hub_system(30)), 30, true, false);
}

TEST(ReportSize, GoesThroughALargeMatrixAndAroundAHub) {
  const auto look = look_at(report_of(hub_system(80)), R"(
    await go('#/matrix');
    const cells = page().querySelectorAll('td').length;
    const pages = page().querySelector('.pager').textContent;
    page().querySelector('main input').focus();
    await type('Event50x');
    const rows = page().querySelectorAll('tbody tr').length;
    await go('#/event/service0.v1.Event0x0/downstream');
    const listed = page().querySelectorAll('.reached a').length;
    await go('#/saga/large');
    return {cells, pages, rows, listed, saga: page().getElementById('main').textContent};
  )");
  EXPECT_TRUE(look.console.empty()) << look.console;
  EXPECT_LE(look.answer["cells"], 25 * 12);
  EXPECT_NE(look.answer["pages"].get<std::string>().find("of 320"), std::string::npos);
  EXPECT_EQ(look.answer["rows"], 4);
  EXPECT_EQ(look.answer["listed"], 79);
  EXPECT_NE(look.answer["saga"].get<std::string>().find("more than a picture can show"), std::string::npos);
}

}  // namespace
}  // namespace quadrille
