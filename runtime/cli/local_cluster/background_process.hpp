#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace cafmq::program {

/// A process that goes on when the command that started it has ended. Its number alone would not
/// tell it from a later process, so its start time is known, too.
class background_process {
public:
  /// What a process says first, or why it says nothing.
  struct started;

  /// Starts `arguments[0]` in `folder`, with its standard error appended to the file `log`, and
  /// waits for its first line. Call it before the first other thread starts.
  static started start(const std::vector<std::string>& arguments, const std::string& folder,
                       const std::string& log, std::chrono::milliseconds limit);
  /// The one that `save` wrote; nullopt when there is none, or it has ended.
  static std::optional<background_process> load(const std::string& file);

  void save(const std::string& file) const;
  bool is_alive() const;
  void ask_to_stop() const; ///< SIGTERM
  pid_t pid() const { return pid_; }
  /// Clock ticks since the machine's start.
  std::uint64_t started_at() const { return started_at_; }

private:
  background_process(pid_t pid, std::uint64_t started_at) : pid_(pid), started_at_(started_at) {}

  pid_t pid_;
  std::uint64_t started_at_;
};

struct background_process::started {
  std::optional<background_process> process; ///< nullopt: it ended, or said nothing in time
  std::string first_line;
};

} // namespace cafmq::program
