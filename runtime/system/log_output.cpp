#include "runtime/system/log_output.hpp"

#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <mutex>
#include <poll.h>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "actors/support/thread_name.hpp"

namespace cafmq {

namespace {

/// How long one caller is delayed when the output begins to block. Later callers do not wait.
constexpr std::chrono::milliseconds line_wait_max{20};
constexpr std::chrono::seconds final_wait_max{1};

class log_descriptor {
public:
  explicit log_descriptor(int number) : number_(number) {}
  ~log_descriptor() { ::close(number_); }
  log_descriptor(const log_descriptor&) = delete;
  log_descriptor& operator=(const log_descriptor&) = delete;

  /// False: the disk is full, or the reader has gone.
  bool write(std::string_view bytes) const {
    while (!bytes.empty()) {
      const auto count = ::write(number_, bytes.data(), bytes.size());
      if (count > 0) {
        bytes.remove_prefix(static_cast<std::size_t>(count));
      } else if (count < 0 && errno == EAGAIN) { // the parent process made it non-blocking
        pollfd place{number_, POLLOUT, 0};
        ::poll(&place, 1, -1);
      } else if (count == 0 || errno != EINTR) {
        return false;
      }
    }
    return true;
  }

private:
  int number_;
};

} // namespace

struct log_output::shared {
  std::mutex mutex;
  std::condition_variable queued, written;
  std::deque<std::string> lines; ///< the first one is being written
  std::size_t bytes = 0;
  std::int64_t dropped = 0;
  bool ends = false;
  std::shared_ptr<const log_descriptor> file;
  loss_notice notice;

  void run() {
    name_this_thread("log_output");
    std::unique_lock lock{mutex};
    for (;;) {
      queued.wait(lock, [this] { return ends || !lines.empty(); });
      if (lines.empty()) return;
      const bool is_written = write_unlocked(lines.front(), lock);
      if (!is_written) ++dropped;
      if (is_written && lines.size() == 1 && dropped > 0) {
        const auto count = std::exchange(dropped, 0);
        if (!write_unlocked(notice(count), lock)) dropped += count;
      }
      bytes -= lines.front().size();
      lines.pop_front();
      written.notify_all();
    }
  }

  bool write_unlocked(std::string_view line, std::unique_lock<std::mutex>& lock) const {
    auto to = file;
    lock.unlock();
    const bool is_written = to->write(line);
    to.reset(); // closing a file may block, too
    lock.lock();
    return is_written;
  }
};

log_output::log_output(int file, loss_notice notice) : shared_(std::make_shared<shared>()) {
  shared_->file = std::make_shared<log_descriptor>(file);
  shared_->notice = std::move(notice);
  // The thread inherits this mask: it takes no signal, not even SIGPIPE.
  sigset_t all, former;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &former);
  writer_ = std::thread{[state = shared_] { state->run(); }};
  pthread_sigmask(SIG_SETMASK, &former, nullptr);
}

log_output::~log_output() {
  std::unique_lock lock{shared_->mutex};
  shared_->ends = true;
  shared_->queued.notify_one();
  const bool is_done =
    shared_->written.wait_for(lock, final_wait_max, [this] { return shared_->lines.empty(); });
  lock.unlock();
  if (is_done)
    writer_.join();
  else
    writer_.detach();
}

void log_output::write(std::string line) {
  auto& state = *shared_;
  std::unique_lock lock{state.mutex};
  const bool was_idle = state.lines.empty();
  if (!was_idle && state.bytes + line.size() > buffered_bytes_max) {
    ++state.dropped;
    return;
  }
  state.bytes += line.size();
  state.lines.push_back(std::move(line));
  if (!was_idle) return;
  state.queued.notify_one();
  state.written.wait_for(lock, line_wait_max, [&] { return state.lines.empty(); });
}

void log_output::replace(int file) {
  std::shared_ptr<const log_descriptor> other = std::make_shared<log_descriptor>(file);
  const std::lock_guard lock{shared_->mutex};
  shared_->file.swap(other);
}

} // namespace cafmq
