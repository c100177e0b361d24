#include "cpp_name_check.hpp"

#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "core/lower_case.hpp"

#include <set>
#include <sstream>

namespace quadrille {
namespace {

class CppNameCheck {
 public:
  void file(const google::protobuf::FileDescriptor& file) {
    if (!visited_.insert(&file).second) return;
    std::istringstream package{std::string(file.package())};
    for (std::string part; std::getline(package, part, '.');) {
      if (!contract::is_keyword(part)) continue;
      google::protobuf::SourceLocation source;
      const bool known = file.GetSourceLocation({google::protobuf::FileDescriptorProto::kPackageFieldNumber}, &source);
      faults.push_back({{std::string(file.name()), known ? source.start_line + 1 : 0, 1},
                        "package " + std::string(file.package()) + " contains the C++ keyword '" + part + "'",
                        "rename that part of the package"});
    }
    for (int i = 0; i < file.message_type_count(); ++i) message(*file.message_type(i));
    for (int i = 0; i < file.enum_type_count(); ++i) enumeration(*file.enum_type(i));
    for (int i = 0; i < file.dependency_count(); ++i) this->file(*file.dependency(i));
  }

  void service(const google::protobuf::ServiceDescriptor& service) {
    const bool orchestrated = service.options().HasExtension(v1::orchestration);
    const auto name = contract::long_name(service);
    if (contract::is_keyword(name) || name == "Folded" || service.file()->FindMessageTypeByName(name) != nullptr ||
        name == (orchestrated ? "Context" : "State"))
      refuse(service, "cannot be the name of the generated C++ class");
    std::map<std::string, std::string> signatures;
    for (int i = 0; i < service.method_count(); ++i) {
      const auto& method = *service.method(i);
      const auto function = contract::step_function(std::string(method.name()));
      const auto [other, added] = signatures.emplace(
          function + " " + (orchestrated ? "" : std::string(method.input_type()->full_name())), method.name());
      if (contract::participant_option(service).short_code() && !orchestrated &&
          (function == "routes" || function == "default_routes" || function == "add_routes"))
        refuse(method, "would hide the generated C++ function " + function);
      if (!added) refuse(method, "and " + other->second + " both become the C++ function " + function);
    }
  }

  std::vector<contract::Fault> faults;

 private:
  template <class Declaration>
  void refuse(const Declaration& declaration, const std::string& cause) {
    contract::Location location{std::string(declaration.file()->name())};
    if (google::protobuf::SourceLocation source; declaration.GetSourceLocation(&source))
      location = {location.file, source.start_line + 1, source.start_column + 1};
    faults.push_back(
        {location, std::string(declaration.full_name()) + " " + cause, "rename " + std::string(declaration.name())});
  }

  /// protoc 3.21 appends an underscore to older keywords, but not to these words.
  template <class Declaration>
  void identifier(const Declaration& declaration, const std::string& cpp_name) {
    static const std::set<std::string> unescaped{"char8_t",   "char16_t", "char32_t", "co_await",
                                                 "co_return", "co_yield", "concept",  "consteval",
                                                 "constinit", "requires", "errno",    "EOF"};
    if (unescaped.contains(cpp_name)) refuse(declaration, "is a C++ keyword or macro that protoc does not escape");
  }

  void message(const google::protobuf::Descriptor& type) {
    identifier(type, std::string(type.name()));
    for (int i = 0; i < type.field_count(); ++i)
      identifier(*type.field(i), lower_case(std::string(type.field(i)->name())));
    for (int i = 0; i < type.nested_type_count(); ++i) message(*type.nested_type(i));
    for (int i = 0; i < type.enum_type_count(); ++i) enumeration(*type.enum_type(i));
  }

  void enumeration(const google::protobuf::EnumDescriptor& type) {
    identifier(type, std::string(type.name()));
    for (int i = 0; i < type.value_count(); ++i) identifier(*type.value(i), std::string(type.value(i)->name()));
  }

  std::set<const google::protobuf::FileDescriptor*> visited_;
};

}  // namespace

std::vector<contract::Fault> invalid_cpp_names(const google::protobuf::FileDescriptor& file) {
  CppNameCheck check;
  check.file(file);
  for (int i = 0; i < file.service_count(); ++i) check.service(*file.service(i));
  return check.faults;
}

}  // namespace quadrille
