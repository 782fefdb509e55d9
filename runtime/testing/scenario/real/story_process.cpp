#include "runtime/testing/scenario/real/story_process.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace cafmq::scenario {

namespace {

[[noreturn]] void fail() {
  throw std::system_error{errno, std::generic_category(), "a process cannot be started"};
}

/// What a child does before it becomes the program: only what is allowed after a fork of a program
/// with threads.
struct birth {
  std::vector<char*> words;
  const char* folder;
  const char* output;
  const char* errors;
  int input;
  pid_t parent;
  std::vector<char*> variables{};

  [[noreturn]] void become() const {
    sigset_t none;
    sigemptyset(&none);
    ::signal(SIGHUP, SIG_DFL); // nohup ignores it
    const int out = ::open(output, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    const int err = ::open(errors, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    const bool is_set = ::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() == parent
                        && ::setpgid(0, 0) == 0 && ::sigprocmask(SIG_SETMASK, &none, nullptr) == 0
                        && ::dup2(input, 0) >= 0 && ::dup2(out, 1) >= 0 && ::dup2(err, 2) >= 0
                        && ::chdir(folder) == 0;
    if (is_set) ::execve(words.front(), words.data(), variables.data());
    ::_exit(127);
  }
};

} // namespace

story_process::story_process(const std::vector<std::string>& arguments, const std::string& folder,
                             const process_files& files,
                             const std::vector<std::string>& environment) {
  int pipe[2];
  if (::pipe2(pipe, O_CLOEXEC) != 0) fail();
  birth child{{}, folder.c_str(), files.output.c_str(), files.errors.c_str(), pipe[0], ::getpid()};
  for (const auto& word : arguments)
    child.words.push_back(const_cast<char*>(word.c_str()));
  child.words.push_back(nullptr);
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const std::string_view text = *inherited, name = text.substr(0, text.find('=') + 1);
    if (std::ranges::none_of(environment, [&](const auto& own) { return own.starts_with(name); }))
      child.variables.push_back(*inherited);
  }
  for (const auto& variable : environment)
    child.variables.push_back(const_cast<char*>(variable.c_str()));
  child.variables.push_back(nullptr);
  pid_ = ::fork();
  if (pid_ == 0) child.become();
  ::close(pipe[0]);
  input_ = pipe[1];
  if (pid_ < 0) {
    ::close(input_);
    fail();
  }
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
  if (WIFSIGNALED(status_)) return "by signal " + std::to_string(WTERMSIG(status_));
  return "with exit code " + std::to_string(WEXITSTATUS(status_));
}

int story_process::exit_code() const {
  return WIFSIGNALED(status_) ? 128 + WTERMSIG(status_) : WEXITSTATUS(status_);
}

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
