#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace cafmq {

/// Writes log lines on a thread of its own, so that a pipe that nobody reads, or a disk that hangs,
/// cannot stop the threads that log. Lines that do not fit into the buffer are dropped and counted.
/// Thread-safe.
class log_output {
public:
  static constexpr std::size_t buffered_bytes_max = std::size_t{4} << 20;

  /// The line that reports dropped lines, written when the output works again.
  using loss_notice = std::function<std::string(std::int64_t dropped)>;

  /// Takes over the file descriptor.
  log_output(int file, loss_notice notice);
  /// Waits a second at most for buffered lines.
  ~log_output();
  log_output(const log_output&) = delete;
  log_output& operator=(const log_output&) = delete;

  /// `line` includes its line feed. While the output keeps up, the line is written on return, so a
  /// crash does not lose it.
  void write(std::string line);

  /// Takes over another file descriptor for the lines that are not written yet.
  void replace(int file);

private:
  struct shared;
  std::shared_ptr<shared> shared_; ///< a writer that is blocked outlives this object
  std::thread writer_;
};

} // namespace cafmq
