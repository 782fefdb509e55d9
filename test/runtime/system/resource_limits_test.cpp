#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <map>

#include "runtime/system/resource_limits.hpp"
#include "support/child_process.hpp"

namespace resource_limits_test {

using namespace cafmq;

cgroup_limits limits_with(const std::string& groups,
                          const std::map<std::string, std::string>& files) {
  const test::temporary_directory root;
  const auto write = [&](const std::filesystem::path& path, const std::string& text) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path} << text << "\n";
  };
  write(root / "proc/self/cgroup", groups);
  for (const auto& [name, text] : files)
    write(root / ("sys/fs/cgroup/" + name), text);
  return read_cgroup_limits(root.path());
}

TEST_CASE("resource_limits: the lowest limit of a cgroup and its parents counts") {
  const auto found = limits_with("0::/pods/a", {{"pods/memory.max", "536870912"},
                                                {"pods/cpu.max", "800000 100000"},
                                                {"pods/a/memory.max", "max"},
                                                {"pods/a/cpu.max", "150000 100000"},
                                                {"pods/b/memory.max", "4096"}});
  CHECK(found.memory_bytes == 536'870'912);
  CHECK(found.cores == 2);
  CHECK(found.millicores == 1'500);
}

TEST_CASE("resource_limits: a container with cgroup v1 has its own group mounted") {
  const auto found = limits_with("5:memory:/docker/1f\n3:cpu,cpuacct:/docker/1f\n0::/",
                                 {{"memory/memory.limit_in_bytes", "268435456"},
                                  {"cpu,cpuacct/cpu.cfs_quota_us", "50000"},
                                  {"cpu,cpuacct/cpu.cfs_period_us", "100000"}});
  CHECK(found.memory_bytes == 268'435'456);
  CHECK(found.cores == 1);
}

TEST_CASE("resource_limits: max and -1 are not limits") {
  const auto found = limits_with("3:cpu:/\n0::/", {{"memory.max", "max"},
                                                   {"cpu.max", "max 100000"},
                                                   {"cpu/cpu.cfs_quota_us", "-1"},
                                                   {"cpu/cpu.cfs_period_us", "100000"}});
  CHECK_FALSE(found.memory_bytes.has_value());
  CHECK_FALSE(found.cores.has_value());
}

} // namespace resource_limits_test
