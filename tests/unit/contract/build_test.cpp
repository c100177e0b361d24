// quadrille_contract() in a project of its own: what is generated, where, and when it is generated again.
#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

constexpr const char* project = R"(cmake_minimum_required(VERSION 4.4)
project(test LANGUAGES CXX)
find_package(Protobuf REQUIRED)
add_executable(quadrille::protoc-gen-quadrille IMPORTED)
set_target_properties(quadrille::protoc-gen-quadrille PROPERTIES IMPORTED_LOCATION ${PROGRAMS}/protoc-gen-quadrille)
add_library(quadrille::api INTERFACE IMPORTED)
set(QUADRILLE_CONTRACTS_DIR ${TREE}/contracts)
include(${TREE}/tools/setup/cmake/QuadrilleContract.cmake)
quadrille_contract(desk PROTOS contracts/test/desk_events.proto IMPORT_DIR ${CMAKE_CURRENT_SOURCE_DIR}/contracts)
quadrille_contract(hall PROTOS contracts/test/hall.proto IMPORT_DIR contracts)
)";

constexpr const char* hall = R"(syntax = "proto3";
package test.hall;
import "quadrille/v1/options.proto";
import "test/desk_events.proto";
option (quadrille.v1.stream) = { context: "hall" };
option (quadrille.v1.participant) = { name: "hall", owner: "team" };
message Heard { option (quadrille.v1.event) = {}; string id = 1 [(quadrille.v1.field).key = true]; }
service HallSteps { rpc Hear(test.desk.Done) returns (Heard) { option (quadrille.v1.step) = { kind: QUERY }; } }
)";

constexpr const char* desk = R"(syntax = "proto3";
package test.desk;
import "quadrille/v1/options.proto";
option (quadrille.v1.stream) = { context: "desk" };
message Done {
  option (quadrille.v1.event) = {};
  string id = 1 [(quadrille.v1.field).key = true];
)";

class ContractBuild : public ::testing::Test {
 protected:
  void SetUp() override {
    fs::create_directories(folder_.path() / "contracts" / "test");
    write("CMakeLists.txt", project);
    write("contracts/test/hall.proto", hall);
    write("contracts/test/desk_events.proto", desk + std::string("}\n"));
    run({"cmake", "-G", "Ninja", "-S", ".", "-B", "build", "-DTREE=" + root().string(),
         "-DPROGRAMS=" + binaries().string()});
  }
  void write(const std::string& file, const std::string& text) const { std::ofstream(folder_.path() / file) << text; }
  void run(const std::vector<std::string>& arguments) const {
    const auto output = folder_.path() / "output";
    embedded::ChildProcess child({.arguments = arguments, .output = output, .directory = folder_.path()});
    ASSERT_EQ(child.wait(std::chrono::seconds(50)), 0) << content(output);
  }
  /// Brings it up to date, by its name as C++ includes it, and reads it.
  [[nodiscard]] std::string generated(const std::string& name) const {
    run({"ninja", "-C", "build", "generated/" + name});
    return content(folder_.path() / "build" / "generated" / name);
  }

  const embedded::TemporaryFolder folder_;
};

TEST_F(ContractBuild, GeneratesWhatIsIncludedBelowTheFolderThatImportsBeginAt) {
  EXPECT_NE(generated("test/hall.pb.h").find("#include \"test/desk_events.pb.h\""), std::string::npos);
  EXPECT_NE(generated("test/desk_events.pb.h"), "");
}

TEST_F(ContractBuild, GeneratesStepsAgainWhenAnImportedContractHasChanged) {
  const auto before = generated("test/hall.steps.hpp");
  EXPECT_NE(before, "");
  write("contracts/test/desk_events.proto", desk + std::string("  string more = 2;\n}\n"));
  EXPECT_NE(generated("test/hall.steps.hpp"), before) << "its fingerprint is that of all it hears";
}

TEST_F(ContractBuild, ImportsFromSeveralFoldersAndFromThoseOfItsDependencies) {
  const auto write_message = [&](const std::string& folder, const std::string& name, const std::string& imports) {
    fs::create_directories(folder_.path() / folder);
    write(folder + "/" + name + ".proto", "syntax = 'proto3';" + imports + "message Of_" + name + " {}");
  };
  write_message("far away", "units", "");
  write_message("company", "money", "import 'units.proto';");
  write_message("team", "address", "");
  write("contracts/order.proto", R"(syntax = "proto3";
    import "address.proto"; import "money.proto"; import "quadrille/v1/options.proto";
    option (quadrille.v1.saga) = { name: "order", key: "id", started_by: "Placed" };
    service Order { rpc Place(Ask) returns (Placed) { option (quadrille.v1.step) = { kind: PIVOT, or_fails: "Full" }; } }
    message Ask { string id = 1; Of_money price = 2; Of_address address = 3; }
    message Placed { string id = 1; }
    message Full { string id = 1; })");
  write("CMakeLists.txt", project + std::string(R"(
    quadrille_contract(order IMPORT_DIR contracts team PROTOS contracts/order.proto team/address.proto DEPS company::all)
    add_library(company INTERFACE)
    add_library(company::all ALIAS company)
    target_link_libraries(company INTERFACE money)
    quadrille_messages(money IMPORT_DIR company PROTOS company/money.proto DEPS units m)
    quadrille_messages(units IMPORT_DIR "far away" PROTOS "far away/units.proto" DEPS money))"));
  run({"cmake", "build"});
  EXPECT_NE(generated("order.pb.h").find("#include \"money.pb.h\""), std::string::npos);
  EXPECT_NE(generated("order.steps.hpp"), "");
  EXPECT_NE(generated("address.pb.h"), "");
}

}  // namespace
}  // namespace quadrille
