#include "actors/broker/replication/copy_plan.hpp"

namespace cafmq {

namespace {

bool is_empty(const log_extent& log) { return log.end <= log.begin; }

/// Whether the log is older than everything that the other one still has: it was away for longer
/// than messages are kept.
bool is_outlived(const log_extent& own, const log_extent& other) {
  return own.end < other.begin && !own.epochs.empty() && !other.epochs.empty()
         && own.epochs.back().number <= other.epochs.front().number;
}

/// Whether nothing is lost when the end of the log is cut off and copied anew.
bool has_all(const log_extent& own, const log_extent& other) {
  return other.end >= own.end && !own.epochs.empty() && !other.epochs.empty()
         && own.epochs.back() == other.epochs.back();
}

} // namespace

copy_plan plan_copy(const log_extent& own, const followed_log& other, follow_mode mode,
                    bool reigns) {
  using enum copy_plan::how;
  const bool have_common = other.common_end >= other.log.begin && other.common_end >= own.begin;
  if (mode == follow_mode::catch_up) {
    if (is_empty(other.log)) return {nothing_more};
    if (is_empty(own)) return {begin_anew};
    const auto known_end = own.end + -own.doubtful_bytes;
    const bool has_more = other.common_end >= known_end && other.log.end > known_end;
    return {have_common && has_more && (known_end == own.end || has_all(own, other.log))
              ? go_on
              : nothing_more};
  }
  // A log that was cleared in vain has no epochs: a crash cut its new beginning short.
  if (is_empty(own) || own.epochs.empty()) return {begin_anew};
  if (have_common) return {go_on};
  if (reigns || is_outlived(own, other.log)) return {begin_anew};
  return {
    refuse,
    "this slave's log and its master's have nothing in common: the master has begun with an "
    "empty disk, or it is another one. If the slave's messages are wanted, stop both, start the "
    "slave, then the master: it takes them over. If not, delete the slave's store"};
}

} // namespace cafmq
