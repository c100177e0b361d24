#pragma once

#include "replay/cases/program.hpp"

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

/// What a command takes from the project around the working folder, if neither a flag nor a variable says it. Each
/// result is empty outside of a project, and each choice is named once on standard error.
namespace quadrille::tool {

[[nodiscard]] std::vector<std::filesystem::path> project_contracts();
/// Of the `quadrille dev` that runs for the project.
[[nodiscard]] std::string project_nats_url();
/// Takes the URL and, unless one is given, the token file of the tracker that `quadrille dev` runs for the project.
/// Changes nothing if there is none.
void use_project_tracker(std::string& url, std::string& token_file);
/// One for each participant whose program is built.
[[nodiscard]] std::vector<cases::Program> project_programs();
/// Where the project's build finds tests that may use all participants.
[[nodiscard]] std::filesystem::path project_test_folder();

/// The project that --project names. A folder without sources, as in an image, needs only contracts/ or production/ and
/// gives the project its name. Throws std::runtime_error for any other folder outside of a project.
[[nodiscard]] std::pair<std::filesystem::path, std::string> project_root_and_name(const std::filesystem::path& folder);

}  // namespace quadrille::tool
