#include "runtime/system/log_sink.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <spdlog/pattern_formatter.h>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/support/log.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/system/json_log_line.hpp"
#include "runtime/system/log_output.hpp"
#include "runtime/system/private_files.hpp"

namespace cafmq {

namespace {

int open_target(const std::string& file) {
  // A closed standard error gives -1, to which nothing can be written.
  if (file.empty()) return ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  auto told_below = create_private_folders(std::filesystem::path{file}.parent_path());
  // Without O_NONBLOCK, opening a named pipe waits for a reader.
  const int flags = O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK;
  const int access = std::filesystem::is_fifo(file, told_below) ? O_RDWR : O_WRONLY;
  const int opened = ::open(file.c_str(), flags | access, private_file_mode);
  if (opened < 0)
    throw std::runtime_error("the log file " + file + " cannot be opened: " + std::strerror(errno));
  // An operator may give a group access, for a log collector, but not everyone.
  struct stat status {};
  if (::fstat(opened, &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & S_IRWXO) != 0)
    static_cast<void>(make_private(file));
  return opened;
}

spdlog::level::level_enum spdlog_level(log::level severity) {
  constexpr spdlog::level::level_enum levels[] = {spdlog::level::debug, spdlog::level::info,
                                                  spdlog::level::warn, spdlog::level::err};
  return levels[static_cast<std::size_t>(severity)];
}

/// Each event stays one line, whatever a client has called itself. Thread-safe.
class log_formatter {
public:
  explicit log_formatter(const node_config& writer)
      : is_json_(writer.log_format == log_format_type::json), about_writer_(facts_about(writer)) {}

  std::string format(const log::line& line) {
    using namespace std::chrono;
    if (is_json_) {
      const auto now = duration_cast<milliseconds>(system_clock::now().time_since_epoch());
      return printable_line(json_log_line(line, now.count(), about_writer_)) + "\n";
    }
    const auto text = std::string{line.event} + ": " + printable_line(line.sentence);
    spdlog::memory_buf_t out;
    const std::lock_guard lock{mutex_};
    pattern_.format(spdlog::details::log_msg{"cafmq", spdlog_level(line.severity), text}, out);
    return {out.data(), out.size()};
  }

private:
  bool is_json_;
  std::vector<log::fact> about_writer_;
  std::mutex mutex_;
  spdlog::pattern_formatter pattern_{"%Y-%m-%dT%H:%M:%S.%e%z %l %v"};
};

std::atomic<spdlog::level::level_enum> least_logged{spdlog::level::info};

/// The sink of the process owns the output.
struct open_log {
  std::string file;
  std::weak_ptr<log_output> output;
};

open_log& log_of_process() {
  static open_log current;
  return current;
}

} // namespace

void start_logging(const node_config& writer) {
  const auto formatter = std::make_shared<log_formatter>(writer);
  const auto output =
    std::make_shared<log_output>(open_target(writer.log_file), [formatter](std::int64_t dropped) {
      return formatter->format(log::line_of(log::level::warn, "log-output-blocked",
                                            log::as{"lines", dropped},
                                            " log lines were dropped: the log was not writable"));
    });
  log_of_process() = {writer.log_file, output};
  set_log_level(writer.log_level);
  log::set_sink([=, at_start = least_logged.load()](const log::line& line) {
    const auto now = least_logged.load(std::memory_order_relaxed);
    const bool is_audit = line.event == "admin-change" || line.event.starts_with("access-refus");
    if (spdlog_level(line.severity) >= (is_audit ? std::min(now, at_start) : now))
      output->write(formatter->format(line));
  });
}

void reopen_log() {
  const auto& current = log_of_process();
  const auto output = current.output.lock();
  if (!output || current.file.empty()) return;
  try {
    output->replace(open_target(current.file));
  } catch (const std::runtime_error& problem) {
    log::error("log-not-reopened", problem.what(), "; logging continues in the old file");
  }
}

void set_log_level(const std::string& level) { least_logged = spdlog::level::from_str(level); }

std::string current_log_level() {
  const auto level = least_logged.load();
  if (level == spdlog::level::warn) return "warn"; // spdlog calls it "warning"
  const auto name = spdlog::level::to_string_view(level);
  return {name.data(), name.size()};
}

} // namespace cafmq
