#include "runtime/system/machine.hpp"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <sys/resource.h>
#include <unistd.h>

#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

std::int64_t count_open_files() {
  std::error_code failed;
  std::int64_t count = 0;
  for (std::filesystem::directory_iterator one{"/proc/self/fd", failed}, end; !failed && one != end;
       one.increment(failed))
    ++count;
  return count;
}

/// Counts aside, since a file for each of 20,000 connections takes 60 ms. Any thread may ask.
class file_counter {
public:
  std::int64_t count() {
    using namespace std::chrono_literals;
    std::lock_guard lock{mutex_};
    const auto age = std::chrono::steady_clock::now() - begun_;
    if (next_.valid() && next_.wait_for(0s) == std::future_status::ready) last_ = next_.get();
    const bool is_too_old = last_ == 0 || age > 15s; // nobody has asked for a while
    if (!next_.valid() && (is_too_old || age > 5s)) {
      begun_ = std::chrono::steady_clock::now();
      next_ = std::async(std::launch::async, count_open_files);
      if (is_too_old) last_ = next_.get();
    }
    return last_;
  }

private:
  std::mutex mutex_;
  std::chrono::steady_clock::time_point begun_{};
  std::future<std::int64_t> next_;
  std::int64_t last_ = 0;
};

std::int64_t open_files() {
  static file_counter files;
  return files.count();
}

std::int64_t resident_bytes() {
  std::ifstream file{"/proc/self/statm"};
  std::int64_t all = 0, resident = 0;
  file >> all >> resident;
  return resident * ::sysconf(_SC_PAGESIZE);
}

} // namespace

machine_status look_at_machine(wall_time_ms certificate_ends) {
  rlimit files{};
  const auto known = ::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur != RLIM_INFINITY;
  return {system_wall_clock()(), open_files(),
          known ? static_cast<std::int64_t>(files.rlim_cur) : 0, resident_bytes(),
          certificate_ends};
}

} // namespace cafmq
