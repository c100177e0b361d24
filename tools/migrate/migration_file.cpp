#include "migrate/migration_file.hpp"

#include "core/lower_case.hpp"
#include "core/sha256.hpp"
#include "core/text_file.hpp"
#include "quadrille/error.hpp"

#include <regex>
#include <sstream>

namespace quadrille::migrate {
namespace {

/// Other tools keep the statements that revert a migration in the same file, behind a marker in a comment.
std::string up_part(const std::string& text) {
  constexpr std::size_t max_marker_bytes = 100;
  // The first group names a tool: goose, sql-migrate, dbmate, Play or MyBatis. The last alternative is that of tern.
  static const std::regex marker(
      R"(\s*--+\s*(?:(\+goose|\+migrate|migrate:|!|//@)\s*(up|down|undo)s?\b.*|(up|down)( migration)?\s*|create above / (drop) below.*))");
  std::istringstream lines(text);
  std::string sql;
  bool has_up_marker = false;
  bool is_down = false;
  for (std::string line; std::getline(lines, line);) {
    const auto start = lower_case(line.substr(0, max_marker_bytes));
    if (std::smatch found; start.find("--") != std::string::npos && std::regex_match(start, found, marker)) {
      const bool is_up = found[2] == "up" || found[3] == "up";
      has_up_marker |= is_up;
      is_down = !is_up && (is_down || has_up_marker || !found[3].matched);  // a lone "-- down" may be any comment
    }
    sql += (is_down ? "" : line) + '\n';
  }
  return sql;
}

}  // namespace

MigrationFile read_migration(const std::filesystem::path& file) try {
  constexpr std::size_t max_mib = 1024;
  const auto checksum = sha256(read_file_bytes(file, max_mib));
  const auto text = read_text_file(file, max_mib);
  std::string with_crlf;
  for (const char c : text) with_crlf += c == '\n' ? "\r\n" : std::string(1, c);
  return {up_part(text),
          checksum,
          {checksum, sha256(text), sha256(with_crlf)},
          file.filename().string().ends_with(".down.sql")};
} catch (const std::runtime_error& error) {
  throw Error(Disposition::stop, error.what());
}

}  // namespace quadrille::migrate
