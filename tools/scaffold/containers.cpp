#include "scaffold/containers.hpp"

#include "scaffold/template_files.hpp"

#include <algorithm>

namespace quadrille::scaffold {
namespace {

constexpr const char* compose_service = R"(  @participant@:
    <<: *service
    command: ["@program@", "--config", "production/@participant@.conf"]
    ports: ["127.0.0.1::8080"]

)";

void add_to_compose(Edits& edits, const TemplateValues& values) {
  if (!edits.exists(compose_file)) return;
  edits.insert_before(compose_file, "volumes: {", filled(compose_service, values));
  const auto volume = filled("@participant@-settings", values);
  edits.insert_after_last(compose_file, "<<: *service",
                          filled("    volumes: [\"" + volume + ":/srv/@project@/production:ro\"]\n", values));
  edits.insert_after_last(
      compose_file, "- settings:", filled("      - " + volume + ":/srv/@project@/handover/@participant@\n", values));
  edits.insert_after_last(compose_file, "volumes: {", "  " + volume + ": {},\n");
}

/// `kustomize edit` changes the indentation of lists, so new lines take that of the line that starts with `neighbour`.
void insert_list_item(Edits& edits, const char* file, const std::string& neighbour,
                      const std::vector<std::string>& lines) {
  const auto& text = edits.text(file);
  const auto at = std::min(text.find(neighbour), text.size());
  const std::string indent(at - (text.rfind('\n', at) + 1), ' ');
  for (const auto& line : lines) edits.insert_before(file, neighbour, indent + line + "\n");
}

void add_to_kubernetes(Edits& edits, const TemplateValues& values) {
  constexpr const char* file = "kustomization.yaml";
  constexpr const char* job = "- kubernetes/prepare-servers.yaml";
  if (!edits.exists(file) || edits.text(file).find(job) == std::string::npos) return;
  create_from_templates(edits, "workload", values);
  const auto settings = filled("production/@participant@.conf", values);
  insert_list_item(edits, file, job, {filled("- kubernetes/@participant@.yaml", values)});
  insert_list_item(edits, file, "- production/deployer.conf", {"- " + settings});
  insert_list_item(
      edits, file, "- envs:",
      {filled("- name: \"@dashed_participant@\"", values), "  files: [" + settings + ", production/ca.pem]"});
}

}  // namespace

std::string dashed(std::string name) {
  std::ranges::replace(name, '_', '-');
  return name.ends_with('-') ? name + "0" : name;
}

void add_containers(Edits& edits, const Project& project, const std::string& participant) {
  const TemplateValues values{{"project", project.name()},
                              {"dashed_project", dashed(project.name())},
                              {"participant", participant},
                              {"dashed_participant", dashed(participant)},
                              {"program", project.form() == Form::short_form ? project.name() : participant}};
  add_to_compose(edits, values);
  add_to_kubernetes(edits, values);
}

}  // namespace quadrille::scaffold
