#include "runtime/cli/local_cluster/background_process.hpp"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <poll.h>
#include <sstream>
#include <stdexcept>
#include <sys/wait.h>
#include <unistd.h>

namespace cafmq::program {

namespace {

/// When a process started; nullopt: it has ended.
std::optional<std::uint64_t> start_of(pid_t pid) {
  std::ifstream file{"/proc/" + std::to_string(pid) + "/stat"};
  std::string line;
  if (!std::getline(file, line)) return std::nullopt;
  // Its name, in brackets, may hold anything.
  std::istringstream rest{line.substr(line.rfind(')') + 1)};
  std::string field;
  rest >> field;
  if (field == "Z") return std::nullopt; // ended, and nobody has asked how
  constexpr int fields_before_start = 18;
  for (int i = 0; i < fields_before_start; ++i)
    rest >> field;
  std::uint64_t ticks = 0;
  return rest >> ticks ? std::optional{ticks} : std::nullopt;
}

[[noreturn]] void become(const std::vector<std::string>& arguments, const std::string& folder,
                         const std::string& log, int output) {
  const int errors = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  const int input = ::open("/dev/null", O_RDONLY);
  std::vector<char*> words;
  for (const auto& word : arguments)
    words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  const bool is_set = errors >= 0 && input >= 0 && ::dup2(input, 0) >= 0 && ::dup2(output, 1) >= 0
                      && ::dup2(errors, 2) >= 0 && ::chdir(folder.c_str()) == 0;
  // No signal that is meant for the terminal's processes reaches it.
  if (is_set && ::setsid() >= 0) ::execv(words.front(), words.data());
  ::_exit(127);
}

/// The first line that comes, without its end; what there is when no whole one comes in time.
std::string read_line(int from, std::chrono::milliseconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  std::string line;
  char next = 0;
  while (true) {
    const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd entry{from, POLLIN, 0};
    if (left.count() <= 0 || ::poll(&entry, 1, static_cast<int>(left.count())) <= 0) return line;
    if (::read(from, &next, 1) != 1 || next == '\n') return line;
    line += next;
  }
}

} // namespace

background_process::started background_process::start(const std::vector<std::string>& arguments,
                                                      const std::string& folder,
                                                      const std::string& log,
                                                      std::chrono::milliseconds limit) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    throw std::runtime_error(std::string{"cannot start a process: "} + std::strerror(errno));
  const auto pid = ::fork();
  if (pid < 0)
    throw std::runtime_error(std::string{"cannot start a process: "} + std::strerror(errno));
  if (pid == 0) become(arguments, folder, log, ends[1]);
  ::close(ends[1]);
  started result{std::nullopt, read_line(ends[0], limit)};
  ::close(ends[0]);
  if (result.first_line.empty()) {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  } else if (const auto when = start_of(pid)) {
    result.process = background_process{pid, *when};
  }
  return result;
}

std::optional<background_process> background_process::load(const std::string& file) {
  std::ifstream from{file};
  pid_t pid = 0;
  std::uint64_t started_at = 0;
  if (!(from >> pid >> started_at)) return std::nullopt;
  const background_process found{pid, started_at};
  return found.is_alive() ? std::optional{found} : std::nullopt;
}

void background_process::save(const std::string& file) const {
  std::ofstream to{file};
  to << pid_ << ' ' << started_at_ << '\n';
  if (!to.flush()) throw std::runtime_error("cannot write " + file);
}

bool background_process::is_alive() const { return start_of(pid_) == started_at_; }

void background_process::ask_to_stop() const {
  if (is_alive()) ::kill(pid_, SIGTERM);
}

} // namespace cafmq::program
