#include "runtime/system/resource_limits.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <thread>
#include <unistd.h>

namespace cafmq {

namespace {

/// "max" and -1 mean that there is no limit, and so does a missing file.
std::optional<std::int64_t> next_limit(std::istream& file) {
  std::int64_t value = 0;
  return file >> value && value > 0 ? std::optional{value} : std::nullopt;
}

std::optional<std::int64_t> limit_in(const std::string& path) {
  std::ifstream file{path};
  return next_limit(file);
}

void lower_to(std::optional<std::int64_t>& limit, std::optional<std::int64_t> other) {
  if (other) limit = std::min(limit.value_or(*other), *other);
}

std::optional<std::int64_t> quota_millicores(std::optional<std::int64_t> quota,
                                             std::optional<std::int64_t> period) {
  if (!quota || !period) return std::nullopt;
  return *quota * 1'000 / *period;
}

/// Each folder has the files of one version only.
void add_limits_of(const std::string& folder, cgroup_limits& to) {
  for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
    lower_to(to.memory_bytes, limit_in(folder + name));
  std::ifstream quota_and_period{folder + "/cpu.max"};
  const auto quota = next_limit(quota_and_period);
  lower_to(to.millicores, quota_millicores(quota, next_limit(quota_and_period)));
  lower_to(to.millicores, quota_millicores(limit_in(folder + "/cpu.cfs_quota_us"),
                                           limit_in(folder + "/cpu.cfs_period_us")));
}

} // namespace

cgroup_limits read_cgroup_limits(const std::string& root) {
  cgroup_limits result;
  std::ifstream groups{root + "/proc/self/cgroup"};
  // A line is number:controllers:path, with no controllers in v2.
  for (std::string number, controllers, path; std::getline(groups, number, ':')
                                              && std::getline(groups, controllers, ':')
                                              && std::getline(groups, path);) {
    const bool has_limits = controllers.empty() || controllers.find("cpu") != std::string::npos
                            || controllers.find("memory") != std::string::npos;
    if (!has_limits || !path.starts_with('/')) continue;
    auto mount = root;
    mount.append("/sys/fs/cgroup/").append(controllers);
    // In a container the mount is often the group itself, and the path does not exist below it.
    for (; path.size() > 1; path.resize(path.rfind('/')))
      add_limits_of(mount + path, result);
    add_limits_of(mount, result);
  }
  if (result.millicores) result.cores = (*result.millicores + 999) / 1'000;
  return result;
}

const cgroup_limits& own_cgroup_limits() {
  static const auto limits = read_cgroup_limits();
  return limits;
}

void fit_allocator_to_data_limit() {
#ifdef __GLIBC__
  if (rlimit data{}; ::getrlimit(RLIMIT_DATA, &data) != 0 || data.rlim_cur > rlim_t{1} << 30)
    return;
  ::mallopt(M_ARENA_MAX, 1);
  // The limit also counts each thread's whole stack. This is glibc's size without a stack limit.
  pthread_attr_t threads;
  ::pthread_attr_init(&threads);
  ::pthread_attr_setstacksize(&threads, std::size_t{2} << 20);
  ::pthread_setattr_default_np(&threads);
  ::pthread_attr_destroy(&threads);
#endif
}

std::int64_t usable_memory_bytes() {
  const auto physical = std::int64_t{::sysconf(_SC_PHYS_PAGES)} * ::sysconf(_SC_PAGESIZE);
  return std::min(physical, own_cgroup_limits().memory_bytes.value_or(physical));
}

unsigned usable_cores() {
  if (const char* text = std::getenv("CAFMQ_TEST_CORES"))
    return static_cast<unsigned>(std::clamp(std::atoi(text), 1, 256));
  cpu_set_t allowed;
  const std::int64_t cores = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                               ? CPU_COUNT(&allowed)
                               : std::int64_t{std::thread::hardware_concurrency()};
  return static_cast<unsigned>(
    std::max<std::int64_t>(1, std::min(cores, own_cgroup_limits().cores.value_or(cores))));
}

} // namespace cafmq
