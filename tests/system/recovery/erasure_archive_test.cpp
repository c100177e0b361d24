#include "replay/archive/archive.hpp"
#include "system/recovery/planted_value.hpp"

namespace quadrille {
namespace {

class CompleteErasure : public PlantedValue {
 protected:
  void SetUp() override { open_post(); }
  std::filesystem::path archives() { return folder_.path() / "archives"; }
  void archive_all(int orders) {
    ASSERT_TRUE(thanked(orders));
    empty_stream();
    for (const auto* name : {"depot", "front"})
      sql("UPDATE quadrille.events SET recorded_at = recorded_at - interval '40 days'; "
          "UPDATE quadrille.arrivals SET arrived_at = arrived_at - interval '40 days'; "
          "UPDATE quadrille.calls SET started_at = started_at - interval '40 days'; DELETE FROM quadrille.inbox",
          name);
    ASSERT_EQ(command("Order", order_of("young", "c-3", "young@example.com")), 201);
    ASSERT_TRUE(thanked(orders + 1));
    output_of(0, on_deployment({"archive", "expire"}, {"--apply", "--days", "30", "--folder", archives()}));
  }
  int archived_with(const std::string& value) {
    int events = 0;
    for (const auto& file : std::filesystem::directory_iterator(archives()))
      archive::Archive(file.path()).read({}, [&](const Event& event) {
        events += event.payload.find(value) != std::string::npos ? 1 : 0;
      });
    return events;
  }
  std::vector<std::string> with_archives(std::vector<std::string> arguments, const std::string& saga = "") {
    arguments.insert(arguments.end(), {"--archive", archives()});
    if (!saga.empty()) arguments.insert(arguments.end(), {"--saga", saga});
    return arguments;
  }
};

TEST_F(CompleteErasure, RewritesArchivesAndAsksAboutASharedValueInThem) {
  ASSERT_FALSE(nats("STREAM.CREATE.CARRIER", {{"name", "CARRIER"}, {"subjects", {"carrier.>"}}}).contains("error"));
  launch("depot");
  launch("front");
  const std::string family = "family@example.com";
  auto shared = order_of("shared", "c-1", family);
  shared["guests"] = {{{"customer_id", "c-2"}, {"email", family}}};
  for (const auto& order : {order_of("own", "c-1", planted), order_of("other", "c-2", bystander), shared})
    ASSERT_EQ(command("Order", order), 201);
  ASSERT_NO_FATAL_FAILURE(archive_all(3));
  const auto before = std::pair(archived_with(""), archived_with(bystander));
  EXPECT_THAT(output_of(0, erasing(false)), HasSubstr("retention has moved 2 of these sagas"));

  // Archives outlive the index.
  for (const auto* name : {"depot", "front"}) sql("DELETE FROM quadrille.archived_sagas", name);
  EXPECT_THAT(output_of(1, with_archives(erasing(false))), HasSubstr(".qarc: events: "));
  EXPECT_GT(archived_with(planted), 0);
  EXPECT_THAT(output_of(1, with_archives(erasing())), HasSubstr("key shared"));
  EXPECT_EQ(archived_with(planted), 0);
  EXPECT_THAT(output_of(1, with_archives(erasing(false))), HasSubstr("key shared"));
  output_of(0, with_archives(erasing(), "shared"));
  EXPECT_EQ(archived_with(family), 1) << "the guest keeps it";
  EXPECT_EQ(std::pair(archived_with(""), archived_with(bystander)), before);
}

TEST_F(CompleteErasure, RefusesAReferenceThatIsAWholeMessage) {
  edit_contracts("address = 4 [(quadrille.v1.field).pii = DIRECT]",
                 "address = 4 [(quadrille.v1.field).pii = INDIRECT]");
  for (const auto* name : {"depot", "front"}) launch(name);
  EXPECT_THAT(output_of(1, erasing()), HasSubstr("post.Ordered.address is a message with the mark INDIRECT"));
}

}  // namespace
}  // namespace quadrille
