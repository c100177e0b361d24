// protoc plugin: for each file that declares a participant, the header with the base class of its steps.
//   protoc --plugin=protoc-gen-quadrille --quadrille_out=OUT -I contracts contracts/purchase.proto
#include "contract/unsupported.hpp"
#include "generator.hpp"
#include "runtime/config/manual.hpp"

#include <google/protobuf/compiler/plugin.h>
#include <google/protobuf/compiler/plugin.pb.h>

#include <iostream>
#include <iterator>
#include <string>
#include <sys/mman.h>
#include <unistd.h>

namespace {

/// protoc gives a plugin no arguments: whoever does is a person, or the build.
int tell_about_itself(int argc, char** argv) {
  CLI::App app(
      "Generate the C++ base class of each participant's steps.\n\n"
      "protoc runs this plugin for --quadrille_out and passes it the parsed files. For each file that\n"
      "declares a participant, it writes FILE.steps.hpp, which has one base class per participant.\n\n"
      "  protoc --quadrille_out=OUT -I contracts contracts/purchase.proto\n\n"
      "With --quadrille_out=complete:OUT it writes a copy of the file with the messages that or_fails, a saga's\n"
      "timeout and an orchestrator in the short form stand for. Generate the messages of such a file from that copy:\n\n"
      "  protoc --cpp_out=OUT -I OUT/FILE.complete -I contracts FILE.proto\n\n"
      "Exit code: 0 success, 1 invalid contract (protoc prints the cause).",
      "protoc-gen-quadrille");
  app.set_version_flag("--version", "protoc-gen-quadrille " QUADRILLE_VERSION);
  std::string manual;  // its date
  const auto* wanted = app.add_option("--manual", manual)->group("");
  CLI11_PARSE(app, argc, argv);
  if (wanted->count() > 0)
    std::cout << quadrille::runtime::manual_page(app, quadrille::runtime::ManualFormat::roff,
                                                 {QUADRILLE_VERSION, manual});
  return 0;
}

/// Checks the files before their descriptors are built, and puts the request back on standard input for PluginMain().
/// Returns the error, if any.
std::string check_request() {
  namespace compiler = google::protobuf::compiler;
  const std::string bytes(std::istreambuf_iterator<char>(std::cin), {});
  compiler::CodeGeneratorRequest request;
  if (quadrille::contract::parse_without_options(bytes, request))
    for (const auto& file : request.proto_file())
      if (const auto fault = quadrille::contract::unsupported(file)) return quadrille::fault_text({*fault});
  if (!request.ParseFromString(bytes)) return "cannot parse the request from protoc; `quadrille check` names the cause";
  const int copy = memfd_create("request", 0);
  const bool copied =
      request.SerializeToFileDescriptor(copy) && lseek(copy, 0, SEEK_SET) == 0 && dup2(copy, STDIN_FILENO) >= 0;
  return copied ? "" : "cannot copy the request from protoc";
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1) return tell_about_itself(argc, argv);
  const auto error = check_request();
  const quadrille::StepsGenerator generator;
  if (error.empty()) return google::protobuf::compiler::PluginMain(argc, argv, &generator);
  std::cerr << "protoc-gen-quadrille: " << error << "\n";
  return 1;
}
