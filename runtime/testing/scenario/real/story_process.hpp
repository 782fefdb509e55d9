#pragma once

#include <csignal>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace cafmq::scenario {

/// Where a process of a story writes.
struct process_files {
  std::string output; ///< appended to, as errors
  std::string errors;
};

/// A process that a story plays with. It ends with this object, and when the thread ends that has
/// started it, whatever becomes of that: also while it is frozen. Signals of a terminal do not
/// reach it. Ended only by its own number.
class story_process {
public:
  /// Starts `arguments[0]` in `folder`. `environment` has NAME=VALUE for the variables that differ
  /// from this process's. Throws std::system_error.
  story_process(const std::vector<std::string>& arguments, const std::string& folder,
                const process_files& files, const std::vector<std::string>& environment = {});
  story_process(story_process&& other) noexcept;
  story_process& operator=(story_process&& other) noexcept;
  /// Kills it when it still runs.
  ~story_process();

  pid_t pid() const { return pid_; }
  /// Readable when it has ended.
  int end_signal() const { return ended_; }
  /// Asks the system each time; cheap.
  bool is_running();
  /// How it ended, in words: `with exit code 1`. Pre: it has ended.
  std::string ending() const;
  /// The same as a shell has it.
  int exit_code() const;

  void signal(int number) const;
  /// Sends the signal, and waits until it is gone.
  void kill(int number = SIGKILL);
  /// A line for its standard input. Does nothing when it does not read.
  void tell(std::string_view line) const;

private:
  void reap(int options);

  pid_t pid_ = -1;
  int ended_ = -1; // a pidfd
  int input_ = -1;
  bool has_ended_ = false;
  int status_ = 0;
};

/// The lines that were added to a file since the last call; a half one waits for its end.
class growing_file {
public:
  explicit growing_file(std::string path) : path_(std::move(path)) {}
  std::vector<std::string> new_lines();
  const std::string& path() const { return path_; }

private:
  std::string path_;
  std::size_t read_ = 0;
  std::string half_;
};

} // namespace cafmq::scenario
