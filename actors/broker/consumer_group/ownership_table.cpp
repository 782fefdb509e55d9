#include "actors/broker/consumer_group/ownership_table.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

#include "actors/rules/tool_client.hpp"
#include "actors/support/expensive_checks.hpp"
#include "config/planted_bug.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

using ownership = ownership_table::state;

struct step {
  ownership from;
  ownership to;

  bool operator==(const step&) const = default;
};

/// All ways of a queue. None leads from one owner to the next without being free between.
constexpr std::array<step, 6> steps{{
  {ownership::free, ownership::assigned},   // the allocation wants an owner
  {ownership::free, ownership::claimed},    // a member that chooses itself uses it
  {ownership::assigned, ownership::moving}, // the allocation wants another owner, or none; somebody
                                            // claims it; the topic was deleted
  {ownership::assigned, ownership::free},   // its owner left or died
  {ownership::moving, ownership::free},     // its owner gave it back, left, died, or was too slow
  {ownership::claimed, ownership::free}, // its owner gave it back, left, died, or uses it no more
}};

bool is_nobody(const group_member& who) { return who.client.value.empty(); }

} // namespace

void ownership_table::enter(entry& what, state next, const group_member& owner) {
  assert(std::find(steps.begin(), steps.end(), step{what.is, next}) != steps.end());
  assert((next == state::free) == is_nobody(owner));
  what.is = next;
  if (what.owner == owner) return;
  what.owner = owner;
  what.is_locked = false;
  what.is_void = false;
}

/// A free queue goes to who claims it, else to whom the allocation wants it to.
void ownership_table::give(const local_queue& queue, entry& what, told_members& told) {
  if (what.is != state::free) return;
  if (!is_nobody(what.claimant)) {
    enter(what, state::claimed, std::exchange(what.claimant, {}));
    what.time = what.claimed_at;
    return;
  }
  if (is_nobody(what.wanted)) return;
  enter(what, state::assigned, what.wanted);
  members_.at(what.owner).queues.insert(queue);
  told.insert(what.owner);
}

void ownership_table::ask_back(const local_queue& queue, entry& what, time_point now,
                               told_members& told) {
  if (what.is != state::assigned) return;
  enter(what, state::moving, what.owner);
  what.time = now + limits_.release;
  members_.at(what.owner).queues.erase(queue);
  told.insert(what.owner);
}

/// Takes a queue from an owner that may not know of it.
void ownership_table::evict(const local_queue& queue, entry& what) {
  if (evictions_.size() >= evictions_max) evictions_.pop_front();
  evictions_.push_back({what.owner.client, queue});
  if (what.is == state::assigned) members_.at(what.owner).queues.erase(queue);
  enter(what, state::free, {});
}

ownership_table::news ownership_table::tell(const told_members& told) {
  for (const auto& who : told)
    members_.at(who).revision = ++last_revision_;
  return {told.begin(), told.end()};
}

ownership_table::news ownership_table::want(const std::vector<group_member>& sharers,
                                            const std::map<local_queue, group_member>& owners,
                                            time_point now) {
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(
    owners, [&](const auto& one) { return std::ranges::count(sharers, one.second) > 0; }));
  told_members told;
  for (const auto& who : sharers) {
    auto [known, is_new] = members_.try_emplace(who);
    if (!is_new) continue;
    known->second.heard = now;
    told.insert(who);
  }
  for (const auto& [queue, who] : owners)
    queues_.try_emplace(queue);
  for (auto i = queues_.begin(); i != queues_.end();) {
    auto& [queue, what] = *i;
    auto wanted = owners.find(queue);
    what.wanted = wanted == owners.end() ? group_member{} : wanted->second;
    if (what.owner != what.wanted) ask_back(queue, what, now, told);
    give(queue, what, told);
    i = what.is == state::free ? queues_.erase(i) : std::next(i);
  }
  return tell(told);
}

ownership_table::assignment ownership_table::assignment_of(const group_member& who) const {
  auto known = members_.find(who);
  if (known == members_.end()) return {};
  return {known->second.revision, {known->second.queues.begin(), known->second.queues.end()}};
}

ownership_table::claim_outcome ownership_table::claim(const group_member& who,
                                                      const local_queue& queue, time_point now) {
  // A client may name any queue, and locked ones are stored.
  constexpr std::size_t claimed_queues_max = 100'000;
  if (queue.topic.value.size() > retry_topic_name_bytes_max
      || (queues_.size() >= claimed_queues_max && !queues_.contains(queue)))
    return {};
  auto& what = queues_[queue];
  told_members told;
  if (what.owner != who) {
    const auto is_first =
      is_nobody(what.claimant) || what.claimant == who || now - what.claimed_at > limits_.silence;
    if (!is_first) return {};
    what.claimant = who;
    what.claimed_at = now;
    ask_back(queue, what, now, told);
    give(queue, what, told);
  }
  if (what.is == state::claimed && what.owner == who) {
    what.time = now;
    what.is_void = false;
  }
  return {what.owner == who, tell(told)};
}

std::set<local_queue> ownership_table::claimed() const {
  std::set<local_queue> result;
  for (const auto& [queue, what] : queues_)
    if (what.is == state::claimed || !is_nobody(what.claimant)) result.insert(queue);
  return result;
}

ownership_table::news ownership_table::release(const group_member& who,
                                               const std::vector<local_queue>& queues) {
  told_members told;
  for (const auto& queue : queues) {
    auto known = queues_.find(queue);
    if (known == queues_.end()) continue;
    auto& what = known->second;
    if (what.claimant == who) what.claimant = {};
    // Assigned: a late answer to an earlier request, the queue has been given to it anew.
    if (what.owner != who || what.is == state::assigned || what.is == state::free) continue;
    enter(what, state::free, {});
    give(queue, what, told);
  }
  return tell(told);
}

ownership_table::news ownership_table::revoke(const local_queue& queue) {
  told_members told;
  const auto known = queues_.find(queue);
  if (known == queues_.end() || known->second.is != state::claimed) return {};
  if (known->second.is_locked) { // O3: its owner may be processing a message
    known->second.is_void = true;
    return {};
  }
  evict(queue, known->second);
  give(queue, known->second, told);
  return tell(told);
}

bool ownership_table::is_in_use(const local_queue& queue) const {
  const auto known = queues_.find(queue);
  if (known == queues_.end() || known->second.is == state::free) return false;
  return known->second.is != state::claimed || !known->second.is_void;
}

bool ownership_table::lock(const group_member& who, const local_queue& queue) {
  auto known = queues_.find(queue);
  if (known == queues_.end() || is_nobody(who) || known->second.owner != who) return false;
  assert(known->second.is != state::free);
  known->second.is_locked = true;
  return true;
}

void ownership_table::unlock(const group_member& who, const local_queue& queue) {
  auto known = queues_.find(queue);
  if (known != queues_.end() && known->second.owner == who) known->second.is_locked = false;
}

bool ownership_table::is_locked(const local_queue& queue) const {
  const auto known = queues_.find(queue);
  return known != queues_.end() && known->second.is_locked;
}

ownership_table::news ownership_table::keep_only(const group_member& who,
                                                 const std::vector<local_queue>& queues) {
  const std::set<local_queue> kept{queues.begin(), queues.end()};
  std::vector<local_queue> given_back;
  for (const auto& [queue, what] : queues_)
    if (what.is == state::moving && what.is_locked && what.owner == who && !kept.contains(queue))
      given_back.push_back(queue); // one without a lock may not have reached its owner yet
  return release(who, given_back);
}

void ownership_table::hear(const group_member& who, time_point now) {
  auto known = members_.find(who);
  if (known == members_.end()) return;
  known->second.heard = now;
  known->second.expected_by = time_point::max();
}

void ownership_table::expect_by(const group_member& who, time_point deadline) {
  if (const auto known = members_.find(who); known != members_.end())
    known->second.expected_by = deadline;
}

void ownership_table::transfer_claims(const group_member& from, const group_member& to) {
  for (auto& [queue, what] : queues_) {
    if (what.is == state::claimed && what.owner == from) what.owner = to;
    if (what.claimant == from) what.claimant = to;
    if (what.claimant == what.owner) what.claimant = {};
  }
}

void ownership_table::remove(const group_member& who, farewell how) {
  told_members none; // a claim is not told
  for (auto& [queue, what] : queues_) {
    if (what.wanted == who) what.wanted = {};
    if (what.claimant == who) what.claimant = {};
    if (what.owner != who || is_nobody(who)) continue;
    what.wanted = {}; // who was to have it next may not be so now
    if (how == farewell::silent)
      evict(queue, what);
    else
      enter(what, state::free, {});
    give(queue, what, none);
  }
  assert(none.empty());
  if (how == farewell::left) // it says no more of what it had
    std::erase_if(evictions_, [&](const auto& one) { return one.client == who.client; });
  members_.erase(who);
}

ownership_table::news ownership_table::forget(const topic_name& topic, time_point now) {
  told_members told;
  for (auto& [queue, what] : queues_) {
    if (queue.topic != topic) continue;
    what.wanted = what.claimant = {};
    // O3: the owner of a claim cannot be told, and relies on its lock until that expires.
    if (what.is == state::claimed && !what.is_locked) evict(queue, what);
    if (what.is == state::free) continue;
    what.is_void = true;
    ask_back(queue, what, now, told);
  }
  return tell(told);
}

/// When the queue is taken from its owner, as things are; nullopt: never.
std::optional<ownership_table::time_point> ownership_table::end_of(const entry& what) const {
  if (what.is == state::claimed) return what.time + limits_.silence;
  if (what.is != state::moving) return std::nullopt;
  if (!what.is_locked || planted(bug::give_away_live_lock))
    return std::min(what.time, members_.at(what.owner).expected_by);
  return std::max(what.time, members_.at(what.owner).heard + limits_.silence);
}

ownership_table::news ownership_table::expire(time_point now) {
  told_members told;
  for (auto& [queue, what] : queues_) {
    auto end = end_of(what);
    if (!end || *end > now) continue;
    evict(queue, what);
    give(queue, what, told);
  }
  return tell(told);
}

std::optional<ownership_table::time_point> ownership_table::next_deadline() const {
  std::optional<time_point> result;
  for (const auto& [queue, what] : queues_)
    if (auto end = end_of(what); end && (!result || *end < *result)) result = end;
  return result;
}

ownership_table::state ownership_table::state_of(const local_queue& queue) const {
  auto known = queues_.find(queue);
  return known == queues_.end() ? state::free : known->second.is;
}

group_member ownership_table::owner_of(const local_queue& queue) const {
  auto known = queues_.find(queue);
  return known == queues_.end() ? group_member{} : known->second.owner;
}

std::vector<queue_owner> ownership_table::owners() const {
  std::vector<queue_owner> result;
  for (const auto& [queue, what] : queues_)
    if (what.is != state::free && (!what.is_void || what.is_locked))
      result.push_back({queue, what.owner.client, what.is_locked});
  return result;
}

bool ownership_table::may_commit(const group_member& who, const local_queue& queue) const {
  if (is_nobody(who) || who.client == tool_client()) return true;
  auto known = queues_.find(queue);
  if (known != queues_.end() && known->second.is != state::free)
    return known->second.owner == who && !known->second.is_void;
  return std::find(evictions_.begin(), evictions_.end(), eviction{who.client, queue})
         == evictions_.end();
}

std::string ownership_table::check_invariants() const {
  std::map<local_queue, int> holders;
  for (const auto& [who, one] : members_)
    for (const auto& queue : one.queues) {
      auto known = queues_.find(queue);
      if (known == queues_.end() || known->second.owner != who
          || known->second.is != state::assigned)
        return who.client.value + " was told of a queue that is not assigned to it";
      if (++holders[queue] > 1) return "a queue has two owners";
    }
  for (const auto& [queue, what] : queues_) {
    if ((what.is == state::free) != is_nobody(what.owner)) return "a free queue has an owner";
    if (what.is == state::free && !(is_nobody(what.wanted) && is_nobody(what.claimant)))
      return "a queue is free although it is allocated to a consumer";
    if (what.is == state::assigned && !holders.contains(queue))
      return "an owner was not told of its queue";
    if (what.is == state::moving && !members_.contains(what.owner))
      return "a queue is being revoked from a consumer that has left";
    if (!is_nobody(what.wanted) && !members_.contains(what.wanted))
      return "the allocation names an owner that is not a member";
  }
  return {};
}

} // namespace cafmq
