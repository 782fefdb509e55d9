#include "runtime/testing/scenario/judge/destroyed_records.hpp"

#include <algorithm>

namespace cafmq::scenario {

std::optional<allowance> reason_to_miss(const audit_entry& destroyed, const story& of) {
  const auto replicas = members_of(of, destroyed.place.broker);
  const auto met = [&](const broker_role* replica, std::initializer_list<deed> faults) {
    return std::ranges::any_of(of.steps, [&](const step& one) {
      return one.at <= destroyed.at && std::ranges::count(faults, one.what) > 0
             && std::ranges::count(one.who, replica->name) > 0;
    });
  };
  if (destroyed.cause == allowance::unflushed) {
    // Under SYNC_FLUSH the master had synced whatever it confirmed, unless it lost that disk.
    const auto keeps_synced = [&](const broker_role* one) {
      return setting(settings_of(of, *one), "flushDiskType") == "SYNC_FLUSH"
             && (replicas.size() == 1
                 || !met(one,
                         {deed::wipe_disk, deed::restore, deed::tear_disk, deed::damage_disk}));
    };
    if (std::ranges::all_of(replicas, keeps_synced)) return std::nullopt;
  }
  if (destroyed.is_last || destroyed.cause == allowance::forced_master) return destroyed.cause;
  // Only these faults can take a record and leave the progress that depends on it.
  const bool leaves_progress = destroyed.cause == allowance::torn_log
                               || destroyed.cause == allowance::corrupt_record
                               || (destroyed.cause == allowance::unflushed && destroyed.is_in_gap);
  if (!leaves_progress) return std::nullopt;
  return destroyed.who.empty() ? allowance::lost_release : allowance::lost_retry;
}

bool restores_moved_timers(const story& of, story_time before) {
  const auto drain = std::ranges::find(of.steps, deed::drain, &step::what);
  return std::any_of(drain, of.steps.end(), [=](const step& one) {
    return one.what == deed::restore && one.at <= before;
  });
}

} // namespace cafmq::scenario
