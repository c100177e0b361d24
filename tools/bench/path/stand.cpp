#include "path/stand.hpp"

#include "bench/process_memory.hpp"

#include <pqxx/pqxx>

#include <filesystem>
#include <vector>

namespace quadrille::bench {
namespace {

namespace fs = std::filesystem;

std::vector<dev::ServiceSpec> services() {
  const auto program = fs::canonical("/proc/self/exe").parent_path() / "bench-participant";
  std::vector<dev::ServiceSpec> specs;
  for (const auto* participant : {"opener", "first", "second", "third"})
    specs.push_back({participant, program, {{"BENCH_PARTICIPANT", participant}, {"QUADRILLE_LOG_LEVEL", "warn"}}});
  return specs;
}

}  // namespace

Stand::Stand() {
  system_ = std::make_unique<dev::System>(dev::System::Options{
      .folder = folder_.path(),
      .services = services(),
      // As compose/ has it; the defaults are for a machine with hardly any memory.
      .postgres_settings = {{"shared_buffers", "1GB"}, {"max_wal_size", "8GB"}, {"checkpoint_timeout", "15min"}}});
}

void Stand::start_participants() {
  for (const auto* participant : participants) system_->start(participant, 0);
  for (const auto* participant : participants) system_->await_ready(participant, 0);
}

std::string Stand::query(const std::string& participant, const std::string& statement) const {
  pqxx::connection connection(system_->owner_url(participant));
  pqxx::nontransaction work(connection);
  const auto rows = work.exec(statement);
  return rows.empty() || rows.columns() == 0 ? "" : rows[0][0].c_str();
}

Stand::Memory Stand::memory(const std::string& participant, int instance) {
  const auto pid = system_->process(participant, instance).pid();
  return {process_memory(pid, "VmRSS"), process_memory(pid, "VmHWM")};
}

std::size_t Stand::descriptors(const std::string& participant) {
  const auto folder = "/proc/" + std::to_string(system_->process(participant).pid()) + "/fd";
  return static_cast<std::size_t>(std::distance(fs::directory_iterator(folder), {}));
}

}  // namespace quadrille::bench
