#include "runtime/testing/scenario/real/story_process.hpp"

#include <array>
#include <cassert>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "messages/send_result.hpp"
#include "runtime/system/process_launcher.hpp"

namespace cafmq::scenario {

namespace {

[[noreturn]] void fail(int problem) {
  throw std::system_error{problem, std::generic_category(), "a process cannot be started"};
}

} // namespace

story_process::story_process(const std::vector<std::string>& arguments, const std::string& folder,
                             const process_files& files,
                             const std::vector<std::string>& environment) {
  int pipe[2];
  if (::pipe2(pipe, O_CLOEXEC) != 0) fail(errno);
  try {
    pid_ = launch_process({.arguments = arguments,
                           .environment = environment,
                           .files = {pipe[0], files.output, files.errors},
                           .folder = folder,
                           .group = child_group::new_group,
                           .default_signals = {SIGHUP}, // nohup ignores it
                           .dies_with_parent = true,
                           .fails_by_exit_code = true});
  } catch (const std::system_error& problem) {
    ::close(pipe[0]);
    ::close(pipe[1]);
    fail(problem.code().value());
  }
  ::close(pipe[0]);
  input_ = pipe[1];
  ::fcntl(input_, F_SETFL, O_NONBLOCK);
  ended_ = static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0));
}

story_process::story_process(story_process&& other) noexcept { *this = std::move(other); }

story_process& story_process::operator=(story_process&& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(ended_, other.ended_);
  std::swap(input_, other.input_);
  std::swap(has_ended_, other.has_ended_);
  std::swap(status_, other.status_);
  return *this;
}

story_process::~story_process() {
  if (pid_ > 0) kill();
  if (ended_ >= 0) ::close(ended_);
  if (input_ >= 0) ::close(input_);
}

bool story_process::is_running() {
  reap(WNOHANG);
  return !has_ended_;
}

std::string story_process::ending() const {
  assert(has_ended_);
  if (WIFSIGNALED(status_)) return "by signal " + std::to_string(WTERMSIG(status_));
  return "with exit code " + std::to_string(WEXITSTATUS(status_));
}

int story_process::exit_code() const { return shell_exit_code(status_); }

void story_process::signal(int number) const {
  if (!has_ended_) ::kill(pid_, number);
}

void story_process::kill(int number) {
  signal(number);
  reap(0);
}

void story_process::tell(std::string_view line) const {
  // A pipe takes these few bytes at once, or nobody reads them.
  const auto text = std::string{line} + "\n";
  static_cast<void>(!::write(input_, text.data(), text.size()));
}

void story_process::reap(int options) {
  if (has_ended_) return;
  pid_t ended = 0;
  do
    ended = ::waitpid(pid_, &status_, options);
  while (ended < 0 && errno == EINTR);
  has_ended_ = ended != 0;
}

std::vector<std::string> growing_file::new_lines() {
  std::vector<std::string> lines;
  const int file = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return lines;
  std::array<char, 65'536> buffer;
  while (true) {
    const auto count = ::pread(file, buffer.data(), buffer.size(), static_cast<off_t>(read_));
    if (count <= 0) break;
    read_ += static_cast<std::size_t>(count);
    std::string_view rest{buffer.data(), static_cast<std::size_t>(count)};
    for (auto end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
      lines.push_back(std::exchange(half_, {}) + std::string{rest.substr(0, end)});
      rest.remove_prefix(end + 1);
    }
    half_ += rest;
  }
  ::close(file);
  return lines;
}

} // namespace cafmq::scenario
