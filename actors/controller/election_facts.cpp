#include "actors/controller/election_facts.hpp"

#include <algorithm>
#include <cassert>
#include <tuple>

#include "actors/controller/handover_rule.hpp"
#include "actors/rules/site_rules.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/metadata_json.hpp"

namespace cafmq::election {

namespace {

/// Null: it was not in sync.
const std::string* copy_in(const registered_reign& agreed, std::int64_t member) {
  const auto& members = agreed.reign.in_sync;
  const auto found = std::ranges::lower_bound(members, member);
  if (found == members.end() || *found != member) return nullptr;
  const auto place = static_cast<std::size_t>(found - members.begin());
  return place < agreed.copy_ids.size() ? &agreed.copy_ids[place] : nullptr;
}

/// The master's process has ended, or it can only acknowledge what its successor has.
bool has_ended(const facts& of) {
  const auto& agreed = *of.agreed;
  const auto found = of.seen.members.find(agreed.reign.master);
  if (found == of.seen.members.end()) // it would have reported
    return agreed.waits_for_copies && of.now >= of.leading_since + of.by.lease / 2;
  const auto& master = found->second;
  // From the same disk, which one process has at a time.
  if (master.report.life != agreed.master_life) return has_its_disk(agreed, master.report);
  return master.is_lost && agreed.waits_for_copies;
}

} // namespace

bool is_longer(const report_member& one, const report_member& other) {
  return std::tuple{one.last_epoch.number, one.log_end.value}
         > std::tuple{other.last_epoch.number, other.log_end.value};
}

bool has_its_disk(const registered_reign& agreed, const report_member& one) {
  const auto* copy = copy_in(agreed, one.member);
  return copy != nullptr && is_same_store(*copy, one.copy_id);
}

bool may_lack_end(const registered_reign& agreed, const report_member& one) {
  const auto* copy = copy_in(agreed, one.member);
  return copy == nullptr || *copy != one.copy_id;
}

bool is_intact(const registered_reign& agreed, const report_member& one) {
  return agreed.waits_for_copies ? !may_lack_end(agreed, one) : has_its_disk(agreed, one);
}

const replica* running_replica(const facts& of, std::int64_t id) {
  const auto found = of.seen.members.find(id);
  return found != of.seen.members.end() && is_running(of, found->second) ? &found->second : nullptr;
}

const replica* running_master(const facts& of) {
  const auto* one = of.agreed == nullptr ? nullptr : running_replica(of, of.agreed->reign.master);
  return one != nullptr && one->report.life == of.agreed->master_life ? one : nullptr;
}

bool is_unrelated(const facts& of, const replica& one) {
  if (of.agreed == nullptr || has_its_disk(*of.agreed, one.report)) return false;
  const auto& recorded = of.recorded.log_id;
  return !recorded.empty() && !one.condition.log_id.empty() && one.condition.log_id != recorded;
}

const replica* longest(const facts& of, among which) {
  const replica* result = nullptr;
  for (const auto& [id, one] : of.seen.members) {
    if (!is_running(of, one) || (which == among::intact && !is_intact(*of.agreed, one.report))
        || (which == among::related && is_unrelated(of, one)))
      continue;
    // Of equal logs, new controllers keep the master that is running.
    if (result == nullptr || is_longer(one.report, result->report)
        || (one.standing.is_master && which != among::related
            && !is_longer(result->report, one.report)))
      result = &one;
  }
  return result;
}

const replica* fittest(const facts& of, const std::vector<std::int64_t>& ids) {
  const auto rank = [](const replica& one) {
    return std::tuple{-severity_of(one.condition.fault), one.condition.tip, one.report.log_end};
  };
  const replica* result = nullptr;
  for (const auto id : ids)
    if (const auto& one = of.seen.members.at(id); result == nullptr || rank(one) > rank(*result))
      result = &one;
  return result;
}

/// Before the lease is over, all that could follow must have reported: after a power failure the
/// first that is back may not have the longest log.
bool is_vacant(const facts& of) {
  assert(of.agreed != nullptr);
  if (of.now >= std::max(of.leading_since, of.seen.master_heard) + of.by.lease_with_margin())
    return true;
  return has_ended(of) && std::ranges::all_of(of.agreed->reign.in_sync, [&](std::int64_t id) {
           return id == of.agreed->reign.master || running_replica(of, id) != nullptr;
         });
}

/// The process that leads does not vote, because it could go on acknowledging.
std::vector<vote> voters(const facts& of) {
  assert(of.agreed != nullptr);
  std::vector<vote> result;
  for (const auto& [id, one] : of.seen.members)
    if (is_running(of, one) && &one != running_master(of) && !one.standing.is_restored
        && one.condition.fault != replica_fault::stalled_disk && is_intact(*of.agreed, one.report))
      result.push_back({id, one.condition.tip});
  return result;
}

std::vector<std::int64_t> replacements(const facts& of) {
  assert(of.agreed != nullptr);
  const auto* master = running_master(of);
  // The wait lets the replicas probe each other, and a brief fault pass.
  if (master == nullptr || !of.seen.faulty_since
      || of.now < *of.seen.faulty_since + of.by.lease / 2)
    return {};
  std::map<std::int64_t, replica_condition> running;
  for (const auto& [id, one] : of.seen.members)
    if (is_running(of, one)) running.emplace(id, one.condition);
  const auto set = set_of(*of.agreed);
  const auto votes = voters(of);
  auto complete = electable(set, votes);
  // A voter that has restarted may have an old copy of its store.
  std::erase_if(complete, [&](std::int64_t id) {
    const auto& one = of.seen.members.at(id);
    return !one.standing.is_verified
           && one.condition.tip
                < (election_quorum(set) == 1 ? master->condition.tip : of.seen.acknowledged);
  });
  auto result = better_masters(of.agreed->reign.master, running);
  std::erase_if(result, [&](std::int64_t id) { return std::ranges::count(complete, id) == 0; });
  return result;
}

const replica* fuller_than_empty_master(const facts& of) {
  const auto* master =
    of.agreed == nullptr ? nullptr : running_replica(of, of.agreed->reign.master);
  if (master == nullptr || has_messages(master->report) || planted(bug::elect_the_first_replica))
    return nullptr;
  // A replica that was in sync under these controllers has only unacknowledged messages then.
  const auto* fullest = longest(of, among::all);
  const auto id = fullest->report.member;
  const bool is_from_elsewhere = has_messages(fullest->report) && !fullest->standing.is_verified
                                 && !std::ranges::binary_search(of.agreed->reign.in_sync, id)
                                 && !std::ranges::binary_search(of.agreed->former_members, id);
  return is_from_elsewhere ? fullest : nullptr;
}

std::int64_t new_generation(const facts& of) {
  std::int64_t reported = 0, used = of.agreed == nullptr ? 0 : of.agreed->reign.epoch;
  for (const auto& [id, one] : of.seen.members) {
    reported = std::max(reported, one.report.epoch);
    used = std::max(used, one.condition.newest_epoch);
  }
  return reported > used && reported == epoch_floor(generation_of(reported)) ? reported : 0;
}

/// The master gets no lease from `since` on, so it acknowledges nothing when its successor begins.
time_point takeover_time(const facts& of) {
  assert(of.seen.takeover);
  const auto& takeover = *of.seen.takeover;
  const bool is_master =
    of.agreed != nullptr && of.agreed->reign.master == takeover.member
    && of.agreed->master_life == of.seen.members.at(takeover.member).report.life;
  if (is_master) return takeover.since;
  // The second lease lets the master report what it has acknowledged in the first.
  return takeover.since + (takeover.is_forced ? 0 : 1) * of.by.lease + of.by.lease_with_margin();
}

} // namespace cafmq::election
