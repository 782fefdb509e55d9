#include "runtime/system/log_sink.hpp"

#include <algorithm>
#include <chrono>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <stdexcept>

#include "actors/support/log.hpp"
#include "runtime/system/json_log_line.hpp"

namespace cafmq {

namespace {

std::shared_ptr<spdlog::sinks::sink> open_target(const std::string& file) {
  if (file.empty()) return std::make_shared<spdlog::sinks::stderr_sink_mt>();
  try {
    return std::make_shared<spdlog::sinks::basic_file_sink_mt>(file);
  } catch (const spdlog::spdlog_ex& problem) {
    throw std::runtime_error("the log file " + file + " cannot be opened: " + problem.what());
  }
}

/// Each event stays one line, whatever a client has called itself.
std::string one_line(std::string text) {
  std::ranges::replace_if(
    text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  return text;
}

} // namespace

void start_logging(const node_config& writer) {
  auto logger = std::make_shared<spdlog::logger>("cafmq", open_target(writer.log_file));
  const bool is_json = writer.log_format == log_format_type::json;
  logger->set_pattern(is_json ? "%v" : "%Y-%m-%dT%H:%M:%S.%e%z %l %v");
  logger->set_level(spdlog::level::from_str(writer.log_level));
  logger->flush_on(spdlog::level::info);
  log::set_sink([=, about_writer = facts_about(writer)](const log::line& line) {
    static constexpr spdlog::level::level_enum levels[] = {
      spdlog::level::debug, spdlog::level::info, spdlog::level::warn, spdlog::level::err};
    const auto level = levels[static_cast<std::size_t>(line.severity)];
    if (!logger->should_log(level)) return;
    if (!is_json) return logger->log(level, "{}: {}", line.event, one_line(line.sentence));
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    logger->log(level, "{}",
                json_log_line(line,
                              std::chrono::duration_cast<std::chrono::milliseconds>(now).count(),
                              about_writer));
  });
}

} // namespace cafmq
