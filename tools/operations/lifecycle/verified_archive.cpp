#include "operations/lifecycle/verified_archive.hpp"

#include "replay/archive/scan.hpp"
#include "replay/archive/writer.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace quadrille::lifecycle {
namespace {

/// Also drops the cached pages, so that reading checks what the disk has.
void sync_to_disk(const std::filesystem::path& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const int error = descriptor >= 0 && ::fsync(descriptor) == 0 ? 0 : errno;
  if (descriptor >= 0) {
    ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
    ::close(descriptor);
  }
  if (error != 0) throw std::system_error(error, std::generic_category(), "cannot sync " + path.string());
}

}  // namespace

void write_verified(const std::filesystem::path& file, const casefile::v1::ArchiveHeader& header,
                    const std::vector<const Event*>& events) {
  archive::Writer writer(file, header);
  for (const auto* event : events) writer.add(*event);
  writer.finish();
  sync_to_disk(file);
  sync_to_disk(std::filesystem::absolute(file).parent_path());
  std::size_t equal = 0;
  const auto scan = archive::scan(file, [&](const Event& event) {
    if (equal < events.size() && event == *events[equal]) ++equal;
  });
  if (!scan.faults.empty() || scan.events != events.size() || equal != events.size())
    throw std::runtime_error(file.string() + " does not read back as it was written, so its events were not deleted");
}

void replace_verified(const std::filesystem::path& file, const archive::Archive& old,
                      const std::function<Event(Event)>& change) {
  namespace fs = std::filesystem;
  const auto copy = file.string() + ".erasing";
  for (const auto& entry : fs::directory_iterator(file.parent_path()))  // left by an interrupted command
    if (entry.path() == copy || entry.path().string().starts_with(copy + ".part-")) fs::remove(entry.path());
  archive::Writer writer(copy, old.header());
  old.read({}, [&](const Event& event) { writer.add(change(event)); });
  writer.finish();
  if (struct stat status{};
      ::stat(file.c_str(), &status) == 0 && ::chown(copy.c_str(), status.st_uid, status.st_gid) == 0)
    fs::permissions(copy, fs::status(file).permissions());
  sync_to_disk(copy);
  const auto scan = archive::scan(copy, [](const Event&) {});
  if (!scan.faults.empty() || scan.events != old.directory().events())
    throw std::runtime_error(copy + " does not read back as it was written; check the disk and repeat the command");
  fs::rename(copy, file);
  sync_to_disk(file.parent_path());
}

}  // namespace quadrille::lifecycle
