#include "telemetry/log.hpp"

#include "core/recurring.hpp"
#include "quadrille/spdlog.hpp"
#include "telemetry/repeated_lines.hpp"

#include <nlohmann/json.hpp>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <array>
#include <mutex>
#include <utility>

namespace quadrille::telemetry {
namespace {

spdlog::level::level_enum to_spdlog(Level level) {
  switch (level) {
    case Level::debug:
      return spdlog::level::debug;
    case Level::info:
      return spdlog::level::info;
    case Level::warn:
      return spdlog::level::warn;
    case Level::error:
      return spdlog::level::err;
    case Level::off:
      break;
  }
  return spdlog::level::off;
}

std::array<std::pair<const char*, const std::string*>, 6> named(const Fields& about) {
  return {{{"saga", &about.saga},
           {"step", &about.step},
           {"key", &about.key},
           {"event", &about.event},
           {"type", &about.type},
           {"trace", &about.trace}}};
}

/// One line stays one line, whatever a message from outside holds.
std::string on_one_line(std::string_view text) {
  std::string line(text);
  for (std::size_t i = 0; i < line.size(); ++i) {
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(at < line.size() ? line[at] : 0); };
    if (byte(i) < ' ' || byte(i) == 0x7F) line[i] = ' ';
    // The commands of a terminal once more, as UTF-8 has them.
    if (byte(i) == 0xC2 && byte(i + 1) >= 0x80 && byte(i + 1) < 0xA0) line.replace(i, 2, " ");
  }
  return line;
}

/// The logger of log_to().
class ProgramLogger {
 public:
  /// It is never destroyed, because a global Runtime still logs while the program ends.
  static ProgramLogger& instance() {
    static auto* const only = new ProgramLogger();
    return *only;
  }

  void set(std::shared_ptr<spdlog::logger> logger) {
    const std::scoped_lock lock(mutex_);
    logger_.swap(logger);
  }
  [[nodiscard]] std::shared_ptr<spdlog::logger> get() const {
    const std::scoped_lock lock(mutex_);
    return logger_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<spdlog::logger> logger_;
};

}  // namespace

struct Log::Sink {
  explicit Sink(spdlog::logger its_logger) : logger(std::move(its_logger)) {}

  void put(Level level, const std::string& line) {
    const auto write_to = [&](spdlog::logger& target) {
      target.log(to_spdlog(level), "{}", line);
      // After a crash or a step that hangs, the process ends without destructors.
      if (level >= Level::warn) target.flush();
    };
    const auto of_program = ProgramLogger::instance().get();
    try {
      write_to(of_program ? *of_program : logger);
    } catch (...) {  // an asynchronous logger throws after spdlog::shutdown(), and destructors log too
      write_to(logger);
    }
  }

  spdlog::logger logger;
  std::mutex mutex;
  RepeatedLines repeated;
  std::once_flag counts;
  Recurring count_writer;  ///< starts with the first counted line, so that a quiet log needs no thread
};

Log::Log(std::string participant, Level level, Format format) : participant_(std::move(participant)), format_(format) {
  // Colour is spdlog's automatic mode: on a terminal only.
  auto output = std::make_shared<spdlog::sinks::stderr_color_sink_mt>();
  sink_ = std::make_unique<Sink>(spdlog::logger(participant_, std::move(output)));
  sink_->logger.set_level(to_spdlog(level));
  sink_->logger.flush_on(spdlog::level::debug);
  sink_->logger.set_pattern(format == Format::json ? "%v" : "%Y-%m-%dT%H:%M:%S.%e %^%-5l%$ %v");
}

Log::~Log() {
  sink_->count_writer.stop();
  write_counts(std::chrono::steady_clock::now() + RepeatedLines::interval);
}

void Log::write_or_count(Level level, std::string_view text, const Fields& about) const {
  if (!sink_->logger.should_log(to_spdlog(level))) return;
  const auto now = std::chrono::steady_clock::now();
  write_counts(now);
  std::unique_lock lock(sink_->mutex);
  const bool is_written = sink_->logger.should_log(spdlog::level::debug) || sink_->repeated.admit(level, text, about, now);
  lock.unlock();
  if (is_written) return write(level, text, about, 1);
  std::call_once(sink_->counts, [this] {
    sink_->count_writer.start([this] {
      write_counts(std::chrono::steady_clock::now());
      return std::chrono::seconds(5);
    });
  });
}

void Log::write_counts(std::chrono::steady_clock::time_point now) const {
  std::unique_lock lock(sink_->mutex);
  const auto lines = sink_->repeated.take_due(now);
  lock.unlock();
  for (const auto& line : lines) write(line.level, line.text, line.fields, line.count);
}

void Log::write(Level level, std::string_view text, const Fields& about, std::uint64_t count) const {
  if (!sink_->logger.should_log(to_spdlog(level))) return;
  if (format_ == Format::text) {
    std::string line = participant_ + ": " + on_one_line(text);
    if (count > 1) line += " (the last of " + std::to_string(count) + " such lines)";
    for (const auto& [name, value] : named(about))
      if (!value->empty()) line.append(" ").append(name).append("=").append(on_one_line(*value));
    sink_->put(level, line);
    return;
  }
  const auto now =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  nlohmann::ordered_json line{{"time_ms", now.count()},
                              {"level", spdlog::level::to_string_view(to_spdlog(level)).data()},
                              {"participant", participant_},
                              {"text", text}};
  for (const auto& [name, value] : named(about))
    if (!value->empty()) line[name] = *value;
  if (count > 1) line["count"] = count;
  sink_->put(level, line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace quadrille::telemetry

void quadrille::log_to(std::shared_ptr<spdlog::logger> logger) {
  telemetry::ProgramLogger::instance().set(std::move(logger));
}
