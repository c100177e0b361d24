#pragma once

#include "scaffold/step.hpp"

/// Additions to a project in the short form: one contract file, services/steps.hpp, its test, and one program.
namespace quadrille::scaffold::short_project {

inline constexpr const char* code_file = "services/steps.hpp";
inline constexpr const char* tests_file = "services/steps_test.cpp";
inline constexpr const char* main_file = "services/main.cpp";

/// The C++ class that implements a participant's steps.
[[nodiscard]] std::string class_of(Edits& edits, const Project& project, const std::string& participant);

void add_participant(Edits& edits, const Project& project, const std::string& participant);
void add_event(Edits& edits, const Project& project, const NewEvent& event);
/// `step` has passed the checks that both forms share.
void add_step(Edits& edits, const Project& project, const NewStep& step);

}  // namespace quadrille::scaffold::short_project
