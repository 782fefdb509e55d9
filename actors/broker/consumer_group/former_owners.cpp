#include "actors/broker/consumer_group/former_owners.hpp"

#include <algorithm>

namespace cafmq {

former_owners::former_owners(const std::vector<queue_owner>& owners, time_limits limits,
                             time_point now)
    : settled_(now + limits.settling), unlocked_(now + limits.locked) {
  for (const auto& one : owners) {
    queues_.insert_or_assign(one.queue, former{one.client, one.is_locked});
    if (one.is_locked) locks_.insert_or_assign(one.queue, former_lock{one.client, unlocked_});
  }
}

former_owners::held_queues former_owners::hold(const std::vector<group_member>& members,
                                               time_point now) {
  std::map<client_id, group_member> present;
  for (const auto& who : members)
    present.insert_or_assign(who.client, who);
  const bool all_are_back = std::all_of(queues_.begin(), queues_.end(), [&](const auto& one) {
    return present.contains(one.second.client);
  });
  const bool is_settling = now < settled_ && !all_are_back;
  std::erase_if(locks_, [=](const auto& one) { return now >= one.second.until; });
  held_queues held;
  std::erase_if(queues_, [&](const auto& one) {
    const auto& [queue, owner] = one;
    const auto back = present.find(owner.client);
    if (back != present.end()) {
      held.owners.emplace(queue, back->second);
      held.is_passing = held.is_passing || !is_settling;
      return !is_settling;
    }
    if (!is_settling && !(owner.is_locked && now < unlocked_)) return true;
    held.owners.emplace(queue, group_member{});
    return false;
  });
  for (const auto& [queue, lock] : locks_)
    if (lock.is_cut_off) held.owners.insert_or_assign(queue, group_member{});
  return held;
}

void former_owners::forget(const topic_name& topic) {
  // O3: the holder of a lock may still be processing a message of the deleted topic.
  std::erase_if(queues_,
                [&](const auto& one) { return one.first.topic == topic && !one.second.is_locked; });
}

void former_owners::keep_lock(const local_queue& queue, const client_id& client, time_point until) {
  locks_.insert_or_assign(queue, former_lock{client, until, true});
}

bool former_owners::is_locked_against(const local_queue& queue, const client_id& client,
                                      time_point now) const {
  const auto lock = locks_.find(queue);
  return lock != locks_.end() && lock->second.client != client && now < lock->second.until;
}

void former_owners::end_lock(const local_queue& queue, const client_id& client) {
  if (const auto lock = locks_.find(queue); lock != locks_.end() && lock->second.client == client)
    locks_.erase(lock);
}

void former_owners::end_locks(const client_id& client) {
  std::erase_if(locks_, [&](const auto& one) { return one.second.client == client; });
}

std::map<local_queue, client_id> former_owners::locks(time_point now) const {
  std::map<local_queue, client_id> result;
  for (const auto& [queue, lock] : locks_)
    if (now < lock.until) result.emplace(queue, lock.client);
  return result;
}

std::vector<queue_owner> former_owners::waiting() const {
  std::vector<queue_owner> result;
  for (const auto& [queue, owner] : queues_)
    result.push_back({queue, owner.client, owner.is_locked});
  for (const auto& [queue, lock] : locks_)
    if (!queues_.contains(queue)) result.push_back({queue, lock.client, true});
  std::ranges::sort(result, {}, &queue_owner::queue);
  return result;
}

} // namespace cafmq
