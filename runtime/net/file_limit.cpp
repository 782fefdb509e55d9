#include "runtime/net/file_limit.hpp"

#include <algorithm>
#include <sys/resource.h>

namespace cafmq {

namespace {

/// More is of no use, and some systems name a thousand times as many.
constexpr rlim_t files_max = 1 << 20;
constexpr std::int64_t files_for_store_max = 256;

} // namespace

void raise_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const auto wanted = std::min(limit.rlim_max, files_max);
  if (limit.rlim_cur >= wanted) return;
  limit.rlim_cur = wanted;
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit)); // the old limit serves too
}

std::int64_t file_number_max_for_clients() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > files_max) return files_max;
  const auto files = static_cast<std::int64_t>(limit.rlim_cur);
  return files - std::min(files / 4, files_for_store_max);
}

std::size_t client_connections_by_files() {
  constexpr std::int64_t own_files_max = 2'048;
  const auto files = file_number_max_for_clients();
  return static_cast<std::size_t>(files - std::min(files / 4, own_files_max));
}

} // namespace cafmq
