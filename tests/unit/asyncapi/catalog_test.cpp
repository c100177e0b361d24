#include "support/drawn_edges.hpp"

namespace quadrille {
namespace {

class Catalog : public DrawnEdges {
 protected:
  void page(const std::string& file, const std::string& matter) const {
    write(file, "---\n" + matter + "\n---\n\n<NodeGraph />\n\n---\nsends: [Text]\n");
  }

  void library() const {
    page("services/lending/index.mdx", "id: lending\nname: Lending\nsends: [{id: Overdue}]\nreceives: [{id: Paid}]");
    page("domains/Money/services/billing/INDEX.MD",
         "id: billing\nowners: [red]\nsends:\n  - id: Paid\n    version: 1.0.0\nreceives: [Overdue]");
    page("domains/Money/index.md", "id: money\nname: Money");
  }

  void document(const std::string& file, const std::string& title, const std::string& message) const {
    write(file, "asyncapi: 3.0.0\ninfo: {title: " + title + "}\nchannels: {x: {address: x, messages: {" + message +
                    ": {}}}}\noperations: {main: {action: receive, channel: {$ref: '#/channels/x'}}}\n");
  }

  const Edges library_edges_{"Lending>billing Overdue", "billing>Lending Paid"};
};

TEST_F(Catalog, ServicesAreConnectedByTheIdsOfTheirMessages) {
  library();
  page("events/Fines/Paid/index.md", "id: Paid\nsummary: A fine is settled.");
  EXPECT_EQ(edges(), library_edges_);
  EXPECT_THAT(picture(at("")), testing::AllOf(HasSubstr(">Read: an EventCatalog with 2 services.<"),
                                              Not(HasSubstr("assumed connection")), HasSubstr("billing (red)")));
  expect_answer(tool({"check", at(""), "--strict"}), 0, {"QDR142", "2 services"});
  expect_answer(tool({"graph", at(""), "--view", "group:Money"}), 0, {"billing"});
  expect_answer(tool({"graph", at(""), "--format", "html"}), 0, {"A fine is settled."});
  EXPECT_EQ(edges_of({at("services/lending/index.mdx")}), (Edges{"Lending>? Overdue", "?>Lending Paid"}));
}

TEST_F(Catalog, SystemsGroupServicesAndDataProductsUseMessages) {
  write("eventcatalog.config.js", "export default {\n  title: 'City library',\n};\n");
  page("domains/Loans/index.md", "id: Loans\nsystems: [{id: desk}]\nagents: [{id: helper}]");
  page("systems/desk/index.md", "id: desk\nservices: [{id: lending}]");
  page("services/lending/index.md", "id: lending\nsends: [Lent]");
  page("agents/helper/index.md", "id: helper\nreceives: [Lent]");
  page("events/Lent/index.md", "id: Lent");
  page("systems/Reports/index.md", "id: Reports");
  page("systems/Reports/containers/db/index.md", "id: db");
  page("systems/Reports/services/print/index.md", "id: print");
  page("systems/Reports/data-products/usage/index.md", "id: usage\ninputs: [{id: Lent}, {id: db}]");
  EXPECT_EQ(edges(), (Edges{"lending>helper Lent", "lending>usage Lent"}));
  EXPECT_THAT(picture(at("")), testing::AllOf(HasSubstr(">City library</text>"), HasSubstr(">Loans</text>"),
                                              HasSubstr(">Reports</text>")));
  EXPECT_EQ(occurrences(picture(at("")), "class=\"lane\""), 2);
}

TEST_F(Catalog, FirstFormatListsProducersAndConsumers) {
  page("services/Lending/index.md", "name: Lending");
  page("domains/Loans/events/Overdue/index.md", "name: Overdue\nproducers: [Lending]\nconsumers: [Billing, Mail]");
  EXPECT_EQ(edges(), (Edges{"Lending>Billing Overdue", "Lending>Mail Overdue"}));
}

TEST_F(Catalog, AProducerWithAVersionIsTheExistingService) {
  library();
  page("events/Overdue/index.md",
       "id: Overdue\nproducers: lending-0.0.1\nconsumers: [billing-latest, billing-2.0.0-rc.1, billing-2]");
  EXPECT_EQ(edges(), (Edges{"Lending>billing Overdue", "billing>Lending Paid", "Lending>billing-2 Overdue"}));
}

TEST_F(Catalog, OnlyTheNewestVersionOfAPageCounts) {
  library();
  page("services/lending/versioned/0.1.0/index.md", "id: lending\nversion: 0.1.0\nsends: [Old]");
  page("services/mail/versioned/1.9.0/index.md", "id: mail\nversion: 1.9.0\nreceives: [Paid]");
  page("services/mail/versioned/1.10.0/index.md", "id: mail\nversion: 1.10.0\nreceives: [Overdue]");
  EXPECT_EQ(edges(), (Edges{"Lending>billing Overdue", "billing>Lending Paid", "Lending>mail Overdue"}));
  expect_answer(tool({"graph", at("")}), 0, {"left out 2 older versions", "mail/versioned/1.9.0/index.md"});
}

TEST_F(Catalog, TriggersShowLoopsAndCommandsAreNoDependencyCycle) {
  page("services/a/index.md", "id: a\nsends: [Ask]\nreceives: [Done]");
  page("services/b/index.md", "id: b\nreceives: [{id: Ask, triggers: [{id: Done}]}]");
  page("commands/Ask/index.md", "id: Ask");
  expect_answer(tool({"check", at("")}), 0, {"0 errors, 0 warnings, 0 notes"});
  page("services/a/index.md", "id: a\nreceives: [{id: Done, triggers: [{id: Ask}]}]");
  expect_answer(tool({"check", at("")}), 1, {"QDR140"});
}

TEST_F(Catalog, ServicesOfOneNameStayApart) {
  page("services/web/a/index.md", "id: a\nname: API\nsends: [M]");
  page("services/b/index.md", "id: b\nname: API\nreceives: [M]");
  EXPECT_EQ(edges(), Edges{"a>b M"});
}

TEST_F(Catalog, DocumentsCountOnlyWhereThePagesSayNothing) {
  library();
  document("services/lending/asyncapi.yml", "Loans API", "Unlisted");
  document("events/Paid/asyncapi.yml", "Fine events", "Unlisted");
  document("sources/billing.yml", "Billing", "Unlisted");
  EXPECT_EQ(edges(), library_edges_);
  EXPECT_THAT(picture(at("")), HasSubstr("Left out: 3 AsyncAPI documents"));
  page("services/mail/index.md", "id: mail");
  document("services/mail/asyncapi.yml", "Mail API", "Overdue");
  document("audit.yml", "audit", "Paid");
  EXPECT_EQ(edges(),
            (Edges{"Lending>billing Overdue", "billing>Lending Paid", "Lending>mail Overdue", "billing>audit Paid"}));
  EXPECT_THAT(picture(at("")), HasSubstr("Read: an EventCatalog with 3 services and 2 AsyncAPI documents."));
}

TEST_F(Catalog, FaultsOfPagesAreReportedAndTheRestIsDrawn) {
  library();
  page("services/broken/index.md", "id: broken\nsends: [");
  write("services/open/index.md", "---\nid: open\n");
  page("services/typo/index.md", "id: typo\nrecieves: [Paid]\nsends:\n  - version: 1.0.0");
  EXPECT_EQ(edges(), library_edges_);
  expect_answer(tool({"check", at("")}), 1,
                {"broken/index.md:4:1: error QDR302", "the front matter has no end",
                 "typo/index.md:3:1: warning QDR301", "did you mean `receives`?", "typo/index.md:5:5: error QDR301"});
  EXPECT_THAT(picture(at("")), HasSubstr("Left out: 2 unreadable files (broken/index.md and open/index.md)."));
}

TEST_F(Catalog, ServicePageInAnotherPlaceIsNamed) {
  library();
  page("services/mail.md", "id: mail\nreceives: [Paid]");
  page("docs/how-to.md", "title: How to");
  expect_answer(tool({"check", at("")}), 0, {"mail.md: warning QDR302", "0 errors, 1 warning"});
}

TEST_F(Catalog, FlowsAndServicesWithoutAPageAreNamed) {
  library();
  page("flows/Borrow/index.mdx", "id: borrow\nsteps: []");
  page("domains/Post/index.md", "id: post\nservices: [{id: Gone}]\nsends: [Paid, Posted]");
  expect_answer(tool({"graph", at("")}), 0, {"Borrow/index.mdx"});
  expect_answer(tool({"check", at("")}), 0,
                {"the service Gone has no page", "Posted of the domain post", "2 warnings"});
}

TEST_F(Catalog, EmptyCatalogIsNamedAndOtherSitesAreNoCatalog) {
  write("site/eventcatalog.config.js", "export default {};\n");
  expect_answer(tool({"graph", at("")}), 2, {"the catalog has no page"});
  document("a.yaml", "a", "M");
  expect_answer(tool({"graph", at("")}), 0, {"left out 1 catalog"});
  expect_answer(tool({"check", at("")}), 0);
  expect_answer(tool({"check", at(""), "--strict"}), 1, {"eventcatalog.config.js: warning QDR302"});
  std::filesystem::remove_all(at("site"));
  write("docs/services/Cleaning/index.md", "---\ntitle: Cleaning\n---\n");
  EXPECT_THAT(picture(at("")), Not(HasSubstr("Cleaning")));
}

}  // namespace
}  // namespace quadrille
