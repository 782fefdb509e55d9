#include <algorithm>
#include <cassert>
#include <tuple>

#include "actors/controller/handover_rule.hpp"
#include "actors/controller/reign_course.hpp"
#include "actors/rules/quorum.hpp"
#include "actors/support/expensive_checks.hpp"

// D30, D31: elections that ask a quorum, and the replacement of a master that has a fault.

namespace cafmq {

const reign_course::member_state* reign_course::running_master(const registered_reign& agreed,
                                                               const name_state& name,
                                                               time_point now) const {
  const auto found = name.members.find(agreed.reign.master);
  const bool runs = found != name.members.end() && lives(found->second, now)
                    && found->second.report.life == agreed.master_life;
  return runs ? &found->second : nullptr;
}

bool reign_course::misses_master(time_point now) const {
  return std::ranges::any_of(agreed_.all(), [&](const auto& one) {
    const auto name = names_.find(one.first);
    return name == names_.end() || name->second.faulty_since
           || running_master(one.second, name->second, now) == nullptr;
  });
}

/// Replicas report at different moments, so one report may only be newer than the others.
void reign_course::compare_reach(member_state& one, const name_state& name, time_point now) const {
  if (std::ranges::none_of(name.members, [&](const auto& other) {
        return other.first != one.report.member && lives(other.second, now)
               && is_outreached(one.condition, other.second.condition);
      }))
    return;
  const auto known = name.members.find(one.report.member);
  one.outreached_since =
    known == name.members.end() ? now : known->second.outreached_since.value_or(now);
  if (now - *one.outreached_since >= rules_.lease / 5
      && severity_of(one.condition.fault) < severity_of(replica_fault::unreachable))
    one.condition.fault = replica_fault::unreachable;
}

/// The process that leads does not vote, because it could go on acknowledging.
std::vector<vote> reign_course::voters(const registered_reign& agreed, const name_state& name,
                                       time_point now) const {
  std::vector<vote> result;
  for (const auto& [id, one] : name.members) {
    const bool leads = id == agreed.reign.master && one.report.life == agreed.master_life;
    if (!leads && lives(one, now) && !one.standing.is_restored
        && one.condition.fault != replica_fault::stalled_disk && is_intact(agreed, one.report))
      result.push_back({id, one.condition.tip});
  }
  return result;
}

bool reign_course::can_vote(const registered_reign& agreed, const name_state& name,
                            time_point now) const {
  return agreed.quorum > 0 && voters(agreed, name, now).size() >= election_quorum(set_of(agreed))
         && unheard_in_sync(agreed, name, now).empty();
}

void reign_course::open_fence(const registered_reign& agreed, name_state& name, time_point now) {
  if (name.fence.epoch == agreed.reign.epoch) return;
  name.fence = {agreed.reign.epoch, now.time_since_epoch().count()};
  changed_.insert(agreed.reign.broker);
}

std::vector<std::int64_t> reign_course::count_votes(const registered_reign& agreed,
                                                    name_state& name, time_point now) {
  open_fence(agreed, name, now);
  auto votes = voters(agreed, name, now);
  std::erase_if(votes, [&](const vote& one) {
    return name.members.at(one.member).condition.fence != name.fence;
  });
  auto winners = electable(set_of(agreed), votes);
  assert(winners.empty()
         || votes.size() + write_quorum(set_of(agreed)) > agreed.reign.in_sync.size()); // D30
  return winners;
}

/// The healthiest, then the one with the least to fetch or to repair.
const reign_course::member_state* reign_course::fittest(const std::vector<std::int64_t>& ids,
                                                        const name_state& name) {
  const auto rank = [](const member_state& one) {
    return std::tuple{-severity_of(one.condition.fault), one.condition.tip, one.report.log_end};
  };
  const member_state* result = nullptr;
  for (const auto id : ids)
    if (const auto& one = name.members.at(id); result == nullptr || rank(one) > rank(*result))
      result = &one;
  return result;
}

std::vector<std::int64_t> reign_course::replacements(const registered_reign& agreed,
                                                     const name_state& name, time_point now) const {
  const auto* master = running_master(agreed, name, now);
  // The wait lets the replicas probe each other, and a brief fault pass.
  if (master == nullptr || !name.faulty_since || now < *name.faulty_since + rules_.lease / 2)
    return {};
  std::map<std::int64_t, replica_condition> running;
  for (const auto& [id, one] : name.members)
    if (lives(one, now)) running.emplace(id, one.condition);
  const auto votes = voters(agreed, name, now);
  auto complete = electable(set_of(agreed), votes);
  // A lone voter that has restarted may have an old copy of its store.
  if (election_quorum(set_of(agreed)) == 1)
    std::erase_if(complete, [&](std::int64_t id) {
      const auto& one = name.members.at(id);
      return !one.standing.is_verified && one.condition.tip < master->condition.tip;
    });
  auto result = better_masters(agreed.reign.master, running);
  std::erase_if(result, [&](std::int64_t id) { return std::ranges::count(complete, id) == 0; });
  return result;
}

/// Where the master waits for all members, it can acknowledge nothing that its successor lacks.
std::optional<begin_reign> reign_course::replacing_epoch(const registered_reign& former,
                                                         std::vector<std::int64_t> candidates,
                                                         name_state& name, time_point now) {
  if (former.quorum > 0) {
    const auto winners = count_votes(former, name, now);
    std::erase_if(candidates,
                  [&](std::int64_t id) { return std::ranges::count(winners, id) == 0; });
  }
  if (candidates.empty()) return std::nullopt;
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(
    candidates, [&](std::int64_t id) { return is_intact(former, name.members.at(id).report); }));
  return reign_of(*fittest(candidates, name), &former, name, has_all::certainly);
}

std::optional<begin_reign> reign_course::voted_epoch(const registered_reign& former,
                                                     name_state& name, time_point now) {
  const auto* winner = fittest(count_votes(former, name, now), name);
  if (winner == nullptr) return std::nullopt;
  const bool is_verified = std::ranges::any_of(voters(former, name, now), [&](const vote& one) {
    return name.members.at(one.member).standing.is_verified;
  });
  const auto* master = is_verified ? winner : or_longer(winner, name, now);
  const bool is_member = is_intact(former, master->report) && !master->standing.is_restored;
  return reign_of(*master, &former, name, is_member ? has_all::certainly : has_all::perhaps);
}

/// Only a planned switchover loses nothing without synchronous replication.
std::vector<std::pair<broker_name, hand_over>> reign_course::due_switchovers(time_point now) {
  std::vector<std::pair<broker_name, hand_over>> result;
  for (auto& [broker, name] : names_) {
    const auto* agreed = agreed_.find(broker);
    if (agreed == nullptr || agreed->waits_for_copies) continue;
    const auto* successor = fittest(replacements(*agreed, name, now), name);
    if (successor == nullptr) continue;
    result.emplace_back(broker, hand_over{agreed->reign.epoch, successor->report.member});
    name.faulty_since = now + 2 * rules_.lease; // when the attempt has ended
  }
  return result;
}

} // namespace cafmq
