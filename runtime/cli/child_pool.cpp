#include "runtime/cli/child_pool.hpp"

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <poll.h>
#include <stdexcept>
#include <string_view>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include "runtime/system/process_launcher.hpp"

namespace cafmq::program {

namespace {

/// Stands before the result. Before it a child may have written to standard error.
constexpr char result_mark = '\0';

void write_all(int to, std::string_view text) {
  while (!text.empty()) {
    const auto count = ::write(to, text.data(), text.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return; // nobody waits for it any more
    text.remove_prefix(static_cast<std::size_t>(count));
  }
}

/// What it writes to standard error goes the same way: a broken assertion says there what it is.
[[noreturn]] void work_in_child(const std::function<std::string()>& work, int output) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::dup2(output, STDERR_FILENO);
  try {
    write_all(output, result_mark + work());
  } catch (const std::exception& problem) {
    write_all(output, std::string{"exception: "} + problem.what());
  }
  ::_exit(0);
}

std::string last_line(std::string_view text) {
  while (!text.empty() && text.back() == '\n')
    text.remove_suffix(1);
  return std::string{text.substr(text.rfind('\n') + 1)};
}

std::string death_text(int status, const std::string& said) {
  const auto last = last_line(said);
  if (!WIFSIGNALED(status)) return last.empty() ? "exited without a result" : last;
  const auto* name = ::sigabbrev_np(WTERMSIG(status));
  return std::string{"was killed by SIG"} + (name ? name : "?") + (last.empty() ? "" : ": " + last);
}

/// The processor time that a child has had.
std::chrono::nanoseconds worked(pid_t process) {
  clockid_t clock{};
  timespec time{};
  if (::clock_getcpuclockid(process, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return {};
  return std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
}

} // namespace

child_pool::~child_pool() {
  for (const auto& one : children_) {
    ::kill(one.process, SIGKILL);
    wait_for_child(one.process);
    ::close(one.output);
  }
}

void child_pool::begin(std::int64_t ticket, const std::function<std::string()>& work,
                       std::chrono::seconds limit) {
  assert(!is_full());
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    throw std::runtime_error(std::string{"cannot start a process: "} + std::strerror(errno));
  const auto process = ::fork();
  if (process == 0) work_in_child(work, ends[1]);
  ::close(ends[1]);
  if (process < 0) {
    ::close(ends[0]);
    throw std::runtime_error(std::string{"cannot start a process: "} + std::strerror(errno));
  }
  children_.push_back(
    {ticket, process, ends[0], std::chrono::steady_clock::now() + limit, {}, limit});
}

/// On a busy machine a child may have had little time to work.
bool child_pool::may_go_on(child& one) {
  constexpr int deadlines_max = 10;
  const auto had = worked(one.process);
  const auto is_at_work = had > std::exchange(one.worked, had);
  if (!is_at_work || had >= one.limit || ++one.deadlines >= deadlines_max) return false;
  one.deadline = std::chrono::steady_clock::now() + one.limit;
  return true;
}

child_pool::outcome child_pool::wait() {
  assert(!is_empty());
  while (true) {
    std::vector<pollfd> outputs;
    auto deadline = children_.front().deadline;
    for (const auto& one : children_) {
      outputs.push_back({one.output, POLLIN, 0});
      deadline = std::min(deadline, one.deadline);
    }
    const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    ::poll(outputs.data(), outputs.size(),
           static_cast<int>(std::max<std::int64_t>(left.count(), 0)));
    for (std::size_t i = 0; i < children_.size(); ++i) {
      if (outputs[i].revents == 0) continue;
      char part[4096];
      const auto count = ::read(children_[i].output, part, sizeof part);
      if (count > 0)
        children_[i].said.append(part, static_cast<std::size_t>(count));
      else if (count == 0 || errno != EINTR)
        return finish(i, false);
    }
    for (std::size_t i = 0; i < children_.size(); ++i)
      if (children_[i].deadline <= std::chrono::steady_clock::now() && !may_go_on(children_[i]))
        return finish(i, true);
  }
}

child_pool::outcome child_pool::finish(std::size_t index, bool is_late) {
  const auto done = std::move(children_[index]);
  children_.erase(children_.begin() + static_cast<std::ptrdiff_t>(index));
  if (is_late) ::kill(done.process, SIGKILL);
  const int status = wait_for_child(done.process).value_or(0);
  ::close(done.output);
  const auto mark = done.said.find(result_mark);
  if (is_late) return {done.ticket, {}, "did not exit in time", true};
  if (mark == std::string::npos || status != 0)
    return {done.ticket, {}, death_text(status, done.said.substr(0, mark))};
  return {done.ticket, done.said.substr(mark + 1), {}};
}

child_pool::outcome do_apart(const std::function<std::string()>& work, std::chrono::seconds limit) {
  child_pool alone{1};
  alone.begin(0, work, limit);
  return alone.wait();
}

} // namespace cafmq::program
