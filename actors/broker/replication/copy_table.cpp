#include "actors/broker/replication/copy_table.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/rules/quorum.hpp"

namespace cafmq {

void copy_table::require(require_copies order, std::int64_t master) {
  order_ = std::move(order);
  master_ = master;
  // A raised minInSyncReplicas holds before the controllers have recorded it.
  for (auto& set : order_.sets)
    if (set.quorum > 0) set.quorum = std::max(set.quorum, replicas_min_);
}

void copy_table::follow(std::int64_t member, std::string address, std::string copy_id,
                        time_point now) {
  copy fresh;
  fresh.address = std::move(address);
  fresh.copy_id = std::move(copy_id);
  fresh.heard = now;
  copies_.insert_or_assign(member, std::move(fresh));
}

/// It had caught up when it has now what the log had when it asked last: under load no slave ever
/// has the very last record. With several fetches in flight, that end of the log is acknowledged a
/// few fetches later, so it stays the goal as long as it is on its way.
bool copy_table::hear(std::int64_t member, log_position position, log_position log_end,
                      time_point now, log_position sent) {
  const auto found = copies_.find(member);
  if (found == copies_.end()) return false;
  auto& one = found->second;
  assert(one.heard <= now);
  if (position >= log_end) {
    one.caught_up = now;
    one.has_caught_up = true;
  } else if (position >= one.end_then
             && (one.has_caught_up || (one.has_begun && now - one.then < limits_.answer / 2))) {
    one.caught_up = one.then;
    one.has_caught_up = true;
  }
  one.has_begun = true;
  // A slave fetches on while its disk syncs, so only a new position shows that it works.
  if (sent <= position || position > one.position || !one.served) {
    one.served = sent > position ? std::optional{now} : std::nullopt;
    one.hangs = false;
  }
  one.position = position;
  one.heard = now;
  if (position >= one.end_then || sent < one.end_then) {
    one.end_then = log_end;
    one.then = now;
  }
  return true;
}

void copy_table::serve(std::int64_t member, time_point now) {
  const auto found = copies_.find(member);
  if (found != copies_.end() && !found->second.served) found->second.served = now;
}

void copy_table::lose(std::int64_t member) { copies_.erase(member); }

void copy_table::drop_slow(time_point now) {
  // After a halt of this process the questions may be here, but not read yet.
  const bool was_halted = now - std::exchange(last_look_, now) >= limits_.answer / 2;
  for (auto& [member, one] : copies_) {
    if (one.served && was_halted) one.served = now;
    one.hangs = one.served && now - *one.served > limits_.answer;
    if (one.hangs || now - one.caught_up > limits_.catch_up) one.has_caught_up = false;
  }
}

std::vector<std::int64_t> copy_table::expire(time_point now) {
  std::vector<std::int64_t> lost;
  for (const auto& [member, one] : copies_)
    if (now - one.heard > limits_.silence) lost.push_back(member);
  for (const auto member : lost)
    copies_.erase(member);
  return lost;
}

copies_advanced copy_table::progress(log_position log_end) const {
  if (order_.rule == copy_rule::one_copy) {
    copies_advanced best;
    best.replicas_min = replicas_min_;
    for (const auto& [member, one] : copies_) {
      if (!one.has_begun) continue;
      const auto as_far = std::ranges::count_if(copies_, [at = one.position](const auto& other) {
        return other.second.has_begun && other.second.position >= at;
      });
      if (1 + as_far >= replicas_min_) best.copied = std::max(best.copied, one.position);
      if (!one.hangs && log_end - one.position < limits_.behind_bytes_max) ++best.replicas;
    }
    best.has_copies = best.replicas > 1;
    return best;
  }
  copies_advanced least{{INT64_MAX}, false};
  if (order_.rule == copy_rule::none) return least;
  least.replicas_min = replicas_min_;
  if (!order_.sets.empty()) least.copied_by_slaves = {INT64_MAX};
  for (const auto& set : order_.sets) {
    least.copied = std::min(least.copied, committed_in(set));
    least.copied_by_slaves = std::min(least.copied_by_slaves, committed_in(set, {}));
    least.has_copies |= set.members.size() > 1;
  }
  least.replicas += static_cast<std::int32_t>(order_.members.size());
  return least;
}

log_position copy_table::committed_in(const replica_set& set, log_position at_master) const {
  const auto position_of = [&](std::int64_t member) {
    if (member == master_) return at_master;
    const auto found = copies_.find(member);
    return found == copies_.end() ? log_position{} : found->second.position;
  };
  const auto committed = committed_position(set, order_.epoch_start, position_of);
  const auto has_it = [&](std::int64_t member) { return position_of(member) >= committed; };
  assert(
    std::cmp_greater_equal(std::ranges::count_if(set.members, has_it), write_quorum(set))); // D30
  return committed;
}

std::vector<std::int64_t> copy_table::in_sync(time_point now) const {
  std::vector<std::int64_t> result;
  for (const auto& [member, one] : copies_)
    if (one.has_caught_up && now - one.caught_up <= limits_.catch_up) result.push_back(member);
  return result;
}

std::vector<copy_status> copy_table::all(log_position log_end, time_point now) const {
  const auto sound = in_sync(now);
  std::vector<copy_status> result;
  for (const auto& [member, one] : copies_) {
    const auto silent = std::chrono::duration_cast<std::chrono::milliseconds>(now - one.heard);
    result.push_back({member, one.address, log_end - std::min(one.position, log_end),
                      silent.count(), std::ranges::binary_search(sound, member)});
  }
  return result;
}

} // namespace cafmq
