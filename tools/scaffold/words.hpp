#pragma once

#include "contract/cpp_names.hpp"

#include <string>

/// How the same thing is called in a contract, in C++ and in a file name.
namespace quadrille::scaffold {

/// SeatTaken -> seat_taken
[[nodiscard]] std::string snake_case(const std::string& camel);
using contract::camel_case;

/// Lower-case letters, digits and underscores, a letter first. Throws std::runtime_error that names `what` and the
/// repair.
void check_lower_name(const std::string& name, const std::string& what);
/// That, and a name that can be built: C++, CMake and the framework have taken some. A participant is a namespace in
/// the project's, a target, and a variable in what is written.
void check_project(const std::string& name);
/// The name of a project in the short form is also that of its program.
void check_program(const std::string& name);
void check_participant(const std::string& name, const std::string& project);
/// Letters and digits, an upper-case letter first.
void check_upper_name(const std::string& name, const std::string& what);

}  // namespace quadrille::scaffold
