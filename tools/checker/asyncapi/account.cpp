#include "checker/asyncapi/account.hpp"

#include "core/lower_case.hpp"

#include <algorithm>

namespace quadrille::asyncapi {
namespace {

constexpr std::size_t caption_bytes = 50;
constexpr std::size_t note_bytes = 1000;

}  // namespace

void Account::leave_out(const std::string& what, const std::vector<std::string>& names, const std::string& reason) {
  if (names.empty()) return;
  caption.push_back("Left out: " + what + " (" + some_of(names, caption_bytes) + ").");
  notes.push_back("left out " + what + ", " + reason + ": " + some_of(names, note_bytes));
}

void Account::leave_out_files(const std::string& what, const std::vector<std::filesystem::path>& files,
                              const std::string& reason) {
  if (files.empty()) return;
  caption.push_back("Left out: " + what + " (" + some_files(files) + ").");
  notes.push_back("left out " + what + ", " + reason + ": " + some_of({files.begin(), files.end()}, note_bytes));
}

std::string count_of(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string some_of(const std::vector<std::string>& names, std::size_t max_bytes) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (i > 0 && text.size() + names[i].size() > max_bytes)
      return text + " and " + std::to_string(names.size() - i) + " more";
    text += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
  }
  return text;
}

std::string some_files(const std::vector<std::filesystem::path>& files) {
  std::vector<std::string> names;
  for (const auto& file : files) {
    if (names.size() > caption_bytes) {  // it is only counted
      names.emplace_back(file.filename().string());
      continue;
    }
    const auto stem = lower_case(file.stem().string());
    const bool common = stem == "index" || stem == "asyncapi" || stem == "openapi" || stem == "schema" ||
                        std::ranges::count(files, file.filename(), &std::filesystem::path::filename) > 1;
    names.push_back((common ? file.parent_path().filename() / file.filename() : file.filename()).string());
  }
  return some_of(names, caption_bytes);
}

}  // namespace quadrille::asyncapi
