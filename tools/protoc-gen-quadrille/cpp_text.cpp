#include "cpp_text.hpp"

#include "contract/cpp_names.hpp"

#include <cctype>
#include <sstream>

namespace quadrille {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::ServiceDescriptor;

/// The name that protoc gives the class.
std::string class_name(const Descriptor& message) {
  const auto* outer = message.containing_type();
  const auto name = (outer == nullptr ? "" : class_name(*outer) + "_") + std::string(message.name());
  return contract::is_keyword(name) ? name + "_" : name;
}

}  // namespace

std::string cpp_type(const Descriptor& message) {
  const std::string package(message.file()->package());
  return (package.empty() ? "" : "::" + contract::cpp_scope(package)) + "::" + class_name(message);
}

std::string join(const std::vector<std::string>& parts, const std::string& separator) {
  std::string text;
  for (const auto& part : parts) text += (text.empty() ? "" : separator) + part;
  return text;
}

std::string service_lookup(const ServiceDescriptor& service) {
  const auto& file = *service.file();
  if (file.message_type_count() > 0)
    return "return *" + cpp_type(*file.message_type(0)) + "::descriptor()->file()->FindServiceByName(\"" +
           std::string(service.name()) + "\");";
  std::ostringstream table;  // named as protoc names it
  for (const unsigned char c : file.name()) {
    if (std::isalnum(c) != 0)
      table << c;
    else
      table << '_' << std::hex << static_cast<int>(c);
  }
  return "[[maybe_unused]] const void* volatile linked = &::descriptor_table_" + table.str() +
         ";\n    return *::google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(\"" +
         std::string(service.full_name()) + "\");";
}

void write_program_members(google::protobuf::io::Printer& out, const ServiceDescriptor& service,
                           const contract::Participant& participant) {
  out.Print(
      "\n  static const ::google::protobuf::ServiceDescriptor& service_descriptor() {\n"
      "    $lookup$\n"
      "  }\n"
      "  void default_routes([[maybe_unused]] ::quadrille::Edge& edge) const final {\n",
      "lookup", service_lookup(service));
  for (const auto& step : participant.steps)
    if (step.start == contract::Start::command)
      out.Print("    default_route<$command$>(edge, \"/$path$\", \"$step$\");\n", "command",
                cpp_type(*service.FindMethodByName(step.rpc)->input_type()), "path", contract::snake_case(step.rpc),
                "step", step.rpc);
  out.Print("  }\n");
}

std::string fault_literal(const contract::Fault& fault) {
  return contract::cpp_literal(fault.location.file + ":" + std::to_string(fault.location.line) + ": " + fault.what +
                               "; " + fault.repair);
}

}  // namespace quadrille
