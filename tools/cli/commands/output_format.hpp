#pragma once

#include "core/lower_case.hpp"

#include <CLI/CLI.hpp>

#include <filesystem>
#include <map>
#include <string>

namespace quadrille::tool {

/// Sets `format` from the extension of `output`, unless --format was given or the extension is not in `formats`.
inline void infer_format(const CLI::App& command, const std::filesystem::path& output,
                         const std::map<std::string, std::string>& formats, std::string& format) {
  const auto found = formats.find(lower_case(output.extension().string()));
  if (command.count("--format") == 0 && found != formats.end()) format = found->second;
}

}  // namespace quadrille::tool
