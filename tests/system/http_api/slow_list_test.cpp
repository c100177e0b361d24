// What takes seconds, or needs a pooler or a validator. The quick run has the other tests of lists.
#include "adapters/servers/pgbouncer.hpp"
#include "core/percent_encoding.hpp"
#include "runtime/http_api/openapi.hpp"
#include "support/validators.hpp"
#include "system/http_api/lists.hpp"

#include <fstream>
#include <future>
#include <random>

namespace stall {
namespace {

using nlohmann::json;

TEST_F(Lists, DamagedParametersNeverFailTheService) {
  start();
  std::mt19937 random(1);
  const std::string alphabet("0123456789+-.eE:TZxN '\"\\%&\0\xff", 28);
  for (const auto& [name, valid] : std::map<std::string, std::string>{{"text", "ada"},
                                                                      {"small", "-2147483648"},
                                                                      {"large", "18446744073709551615"},
                                                                      {"ratio", "1.5e30"},
                                                                      {"time", "2030-01-31T12:00:00.5+01:00"},
                                                                      {"limit", "1000"}})
    for (int i = 0; i < 40; ++i) {
      auto value = valid;
      const auto at = random() % value.size();
      const auto length = random() % 3;
      value.replace(at, length, 1, alphabet[random() % alphabet.size()]);
      const auto address = "/echo?" + name + "=" + quadrille::percent_encode(value, "+&#");
      EXPECT_THAT(get(address).status, ::testing::AnyOf(200, 400)) << address;
    }
}

TEST_F(Lists, LeavesNothingInThePoolersSession) {
  const int port = quadrille::embedded::free_port();
  const quadrille::servers::PgBouncer pooler(port, {postgres_.url}, "pool_mode = transaction\ndefault_pool_size = 1");
  postgres_.url += " port=" + std::to_string(port);
  expect_clean_session();
}

TEST_F(Lists, SlowOnesTimeOutAndLeaveConnectionsForSteps) {
  postgres_.connections = settings_.database_connections = 4;
  edge_.list<Text>("/slow", "SELECT pg_sleep(600)::text AS text ORDER BY 1");
  start();
  std::vector<std::future<int>> requests(4);
  for (auto& request : requests) request = std::async(std::launch::async, [&] { return get("/slow").status; });
  int most = 0;
  ASSERT_TRUE(quadrille::eventually([&] {
    most = std::max(most, std::stoi(as_owner("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND "
                                             "datname = current_database()")));
    return std::ranges::all_of(requests, [](const auto& request) {
      return request.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
  }));
  EXPECT_LE(most, 2);
  for (auto& request : requests) EXPECT_EQ(request.get(), 503);
}

TEST_F(Lists, OpenApiDescribesParametersAndPages) {
  start();
  const quadrille::embedded::TemporaryFolder folder;
  const auto write = [&](const std::string& name, const json& content) {
    std::ofstream(folder.path() / name) << content;
    return folder.path() / name;
  };
  auto document = json::parse(quadrille::runtime::openapi_document(counter_, edge_));
  EXPECT_EQ(quadrille::complaints("openapi", {write("openapi.json", document)}), "");
  const auto& path = document["paths"]["/orders"];
  json parameters;
  for (const auto& parameter : path.at("get").at("parameters"))
    parameters.push_back({parameter.at("name"), parameter.at("required"), parameter.at("schema").at("type")});
  EXPECT_EQ(parameters, json::parse(R"([["account", true, "string"], ["min_cents", false, ["string", "integer"]],
                                        ["limit", false, "integer"], ["offset", false, "integer"]])"));
  for (auto& schema : document["components"]["schemas"]) schema["additionalProperties"] = false;
  json schemas{{"components", document["components"]}};
  for (const auto& response : {path.at("get").at("responses").at("200"), path.at("post").at("responses").at("201")})
    schemas["items"].push_back(response.at("content").front().at("schema"));
  const auto bodies = json::array({body_of("/orders?account=ada"), json::parse(order("1").body)});
  EXPECT_EQ(quadrille::complaints("schema:" + write("schema.json", schemas).string(), {write("bodies.json", bodies)}),
            "");
}

}  // namespace
}  // namespace stall
