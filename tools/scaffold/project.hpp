#pragma once

#include "scaffold/edits.hpp"

#include <array>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace quadrille::scaffold {

/// The name and the participants of the example in tools/scaffold/example.
inline constexpr const char* example_name = "webshop";
inline constexpr std::array example_participants{"order", "payment", "shipping"};

/// A project of participants, as `quadrille new project` lays it out.
class Project {
 public:
  /// The project that `folder` is in or below. Throws std::runtime_error where there is none.
  [[nodiscard]] static Project find(const std::filesystem::path& folder);
  /// Makes the files of a new one in `folder`/`name`, without a participant. `words` stand for the other @marks@ in its
  /// templates: `request`, `version`, and the `debian` that packages of this version are built on.
  static Project make(const std::filesystem::path& folder, const std::string& name,
                      std::map<std::string, std::string> words);

  [[nodiscard]] const std::filesystem::path& root() const { return root_; }
  [[nodiscard]] const std::string& name() const { return name_; }

  /// Files of a participant, relative to the project.
  [[nodiscard]] std::filesystem::path steps_file(const std::string& participant) const;
  [[nodiscard]] std::filesystem::path events_file(const std::string& participant) const;
  [[nodiscard]] static std::filesystem::path service_file(const std::string& participant, const std::string& ending);
  /// Throws std::runtime_error that lists those there are.
  void need_participant(const std::string& participant) const;
  [[nodiscard]] std::vector<std::string> participants() const;

  void add_participant(Edits& edits, const std::string& participant) const;
  /// Copies the three-step example into a project without participants.
  void add_example(Edits& edits) const;
  /// The key field that all existing events share, or else PROJECT_id.
  [[nodiscard]] std::string default_key() const;

 private:
  Project(std::filesystem::path root, std::string name) : root_(std::move(root)), name_(std::move(name)) {}
  void fill(Edits& edits, const std::string& part, const std::map<std::string, std::string>& words) const;

  std::filesystem::path root_;
  std::string name_;
};

}  // namespace quadrille::scaffold
