#pragma once

// Advice that configuration files and stores have in common.

namespace cafmq::rocketmq {

inline constexpr const char* drain_instead =
  "start a CafMQ cluster with new stores, move the producers to it, and stop Apache's when its "
  "consumers have caught up (docs/migrating.md)";

inline constexpr const char* one_log_directory =
  "a commit log in several directories is not supported; stop the broker, move all its files into "
  "one directory, and name only that one in storePathCommitLog";

} // namespace cafmq::rocketmq
