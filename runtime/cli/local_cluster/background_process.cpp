#include "runtime/cli/local_cluster/background_process.hpp"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <poll.h>
#include <sstream>
#include <stdexcept>
#include <unistd.h>

#include "runtime/system/private_files.hpp"
#include "runtime/system/process_launcher.hpp"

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
  static_cast<void>(make_private(log)); // a foreign file stays as it is
  const auto pid = launch_process({.arguments = arguments,
                                   .files = {"/dev/null", ends[1], log},
                                   .folder = folder,
                                   .group = child_group::new_session,
                                   .inherits_signal_mask = true,
                                   .closes_other_files = true,
                                   .fails_by_exit_code = true});
  ::close(ends[1]);
  started result{std::nullopt, read_line(ends[0], limit)};
  ::close(ends[0]);
  if (result.first_line.empty()) {
    ::kill(pid, SIGKILL);
    wait_for_child(pid);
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
