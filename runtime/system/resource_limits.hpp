#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace cafmq {

/// The limits of a process's control group and of the groups above it.
struct cgroup_limits {
  std::optional<std::int64_t> memory_bytes;
  std::optional<std::int64_t> cores;      ///< the CPU quota, rounded up
  std::optional<std::int64_t> millicores; ///< the same in thousandths
};

/// Reads cgroup v2 or v1. `root` stands before /proc and /sys.
cgroup_limits read_cgroup_limits(const std::string& root = "");

/// Those of this process, read once.
const cgroup_limits& own_cgroup_limits();

/// The memory of the machine, or the limit of the cgroup if that is lower.
std::int64_t usable_memory_bytes();

/// A limit on the data segment counts the peak of each of glibc's arenas, even after its memory is
/// freed. Under a limit of 1 GiB or less, all threads therefore share one. Call it before they
/// start.
void fit_allocator_to_data_limit();

/// The cores that this process may run on, or its CPU quota if that is lower. At least 1.
/// Tests set CAFMQ_TEST_CORES, to run the threads of another machine.
unsigned usable_cores();

} // namespace cafmq
