#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

/// Forward-only SQL migrations of one participant's database.
namespace quadrille::migrate {

struct Migration {
  std::string name;  ///< `framework/0001_events.sql`: never changes once it was applied
  std::filesystem::path file;
};

/// Where the framework's migrations are when nobody says otherwise.
[[nodiscard]] std::filesystem::path default_folder();

/// `framework` (the default one's where this folder has none) and, where there is such a folder, the participant's own,
/// in the order in which they are applied. Throws Error(stop) when there are no framework migrations.
[[nodiscard]] std::vector<Migration> find(const std::filesystem::path& folder, const std::string& participant);

/// Applies those that are missing, each in a transaction of its own with its record, under an advisory lock: several
/// may run this at once. Returns the names of what was (or, dry, would be) applied. Throws Error(stop) when an applied
/// file has changed or is gone, and when a statement fails (its migration is then rolled back).
/// With `framework_only`, applied migrations of a participant need not be among `migrations`. `report` gets a line
/// for each object of a user that a migration had to recreate, and for a migration that cannot get a lock. Such a
/// migration is rolled back and tried again, unless the connection has its own lock_timeout.
std::vector<std::string> apply(const std::string& database_url, const std::vector<Migration>& migrations, bool dry_run,
                               bool framework_only = false, const std::function<void(const std::string&)>& report = {});

/// Throws Error(stop) if the database belongs to another participant. With `claim`, one without an owner gets this one.
void check_owner(const std::string& database_url, const std::string& participant, bool claim);

/// Makes a role that may log in, or sets its password.
void make_login_role(const std::string& database_url, const std::string& role, const std::string& password);

/// The same for a service, which it makes a member of quadrille_service.
void grant_service_role(const std::string& database_url, const std::string& role, const std::string& password);

/// Makes an existing role a member of quadrille_service and lets it connect. Its password stays as it is.
void admit_service_role(const std::string& database_url, const std::string& role);

}  // namespace quadrille::migrate
