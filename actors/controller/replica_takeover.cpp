#include <algorithm>
#include <utility>

#include "actors/controller/reign_course.hpp"
#include "actors/rules/force_command.hpp"
#include "actors/rules/site_rules.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"

// D24: when the controllers cannot know which replica has all messages, and what an operator's
// decision does.

namespace cafmq {

namespace {

bool has_messages(const report_member& one) { return one.log_end.value > 0; }

std::string names_of(const std::vector<std::string>& replicas) {
  std::string result;
  for (const auto& one : replicas)
    result += (result.empty() ? "" : ", ") + one;
  return result;
}

} // namespace

std::vector<std::string> reign_course::unheard_peers(const name_state& name, time_point now) const {
  if (rules_.may_elect_unclean || planted(bug::elect_the_first_replica)) return {};
  std::map<std::int64_t, std::string> peers;
  const auto* candidate = best(nullptr, name, now);
  for (const auto& [id, one] : name.members) {
    if (one.standing.is_master && lives(one, now)) return {};
    if (!lives(one, now) && candidate != nullptr && is_longer(one.report, candidate->report))
      peers.emplace(id, one.report.address);
    // Only new controllers have to rely on what the replicas' stores remember.
    const auto recorded = agreed_.replicas_of(one.report.broker).addresses;
    // A backup may come from another replica, and then names this one as a peer. That peer is gone
    // if all replicas are known to run.
    const bool replaces_peer = one.standing.is_restored
                               && rules_.initial_replicas > std::ssize(one.standing.peers)
                               && absent_replicas(name, now) == 0;
    for (const auto& peer : recorded.empty() ? one.standing.peers : recorded) {
      if ((!recorded.empty() || replaces_peer) && peer.first == id && lives(one, now)) continue;
      // Ids change when a deployment gets controllers, and addresses when a replica moves.
      const bool is_here = std::ranges::any_of(name.members, [&, own = id](const auto& other) {
        return lives(other.second, now)
               && (other.second.report.address == peer.second
                   || (other.first == peer.first && other.first != own));
      });
      if (!is_here) peers.insert(peer);
    }
  }
  std::vector<std::string> result;
  result.reserve(peers.size());
  for (const auto& [id, address] : peers)
    result.push_back(std::to_string(id) + " at " + address);
  return result;
}

std::int64_t reign_course::absent_replicas(const name_state& name, time_point now) const {
  if (rules_.may_elect_unclean) return 0;
  std::int64_t result = rules_.initial_replicas;
  for (const auto& [id, one] : name.members) {
    if (!lives(one, now)) continue;
    if (one.standing.is_master) return 0;
    --result;
  }
  return std::max<std::int64_t>(0, result);
}

std::vector<std::string> reign_course::unheard_in_sync(const registered_reign& former,
                                                       const name_state& name,
                                                       time_point now) const {
  std::vector<std::string> result;
  if (planted(bug::elect_the_first_replica)) return result;
  // A replica that stopped together with the candidate counts as running until its timeout.
  const auto* candidate = best(&former, name, now);
  if (candidate != nullptr && candidate->standing.is_restored)
    if (auto peers = unheard_peers(name, now); !peers.empty()) return peers;
  // A pair has no second log to compare with. With more replicas, the recorded store ids decide.
  const auto recorded = agreed_.replicas_of(former.reign.broker).addresses.size();
  const auto present = std::ranges::count_if(name.members, [&](const auto& one) {
    return lives(one.second, now) && has_messages(one.second.report)
           && !one.second.standing.is_restored && !is_unrelated(one.second);
  });
  if (former.waits_for_copies && recorded > 2 && 2 * static_cast<std::size_t>(present) > recorded)
    return result;
  const auto is_outdated = [&](const member_state& one) {
    return one.standing.is_verified && candidate != nullptr && one.heard < candidate->since;
  };
  for (const auto id : former.reign.in_sync) {
    const auto found = name.members.find(id);
    if (found == name.members.end() || !lives(found->second, now) || is_outdated(found->second))
      result.push_back(std::to_string(id));
    else if (found->second.standing.is_verified)
      return {};
  }
  return result;
}

std::string reign_course::waiting_problem(const broker_name& broker, const name_state& name,
                                          time_point now) const {
  const auto* agreed = agreed_.find(broker);
  const auto unheard =
    agreed == nullptr ? unheard_peers(name, now) : unheard_in_sync(*agreed, name, now);
  const auto* candidate = best(agreed, name, now);
  const auto absent = agreed == nullptr ? absent_replicas(name, now) : 0;
  if ((unheard.empty() && absent == 0) || candidate == nullptr) return {};
  const auto awaited =
    unheard.empty() ? "its first election needs " + std::to_string(rules_.initial_replicas)
                        + " replicas (controller.initialReplicas), because one that is not running"
                    : "replica " + names_of(unheard);
  return broker.value + " has no master: " + awaited
         + " may have messages that the running ones lack. Start it, or accept their loss with "
         + force_command(broker.value, std::to_string(candidate->report.member),
                         candidate->report.address);
}

const reign_course::member_state*
reign_course::fuller_than_empty_master(const registered_reign& agreed, const name_state& name,
                                       time_point now) const {
  const auto master = name.members.find(agreed.reign.master);
  if (master == name.members.end() || !lives(master->second, now)
      || has_messages(master->second.report) || planted(bug::elect_the_first_replica))
    return nullptr;
  // A replica that was in sync under these controllers has only unacknowledged messages then.
  const auto* fullest = best(nullptr, name, now);
  const auto id = fullest->report.member;
  const bool is_stranger = has_messages(fullest->report) && !fullest->standing.is_verified
                           && !std::ranges::binary_search(agreed.reign.in_sync, id)
                           && !std::ranges::binary_search(agreed.former_members, id);
  return is_stranger ? fullest : nullptr;
}

caf::error reign_course::force(const broker_name& broker, std::int64_t member, time_point now) {
  const auto name = names_.find(broker);
  if (name == names_.end())
    return make_error(errc::broker_not_exist, "the controllers do not know broker " + broker.value);
  auto& state = name->second;
  const auto found = state.members.find(member);
  if (found == state.members.end() || !lives(found->second, now))
    return make_error(errc::invalid_parameter, "replica " + std::to_string(member) + " of "
                                                 + broker.value + " is not running");
  state.takeover = {member, now, true};
  return {};
}

/// The master gets no lease from `since` on, so it acknowledges nothing when its successor begins.
std::optional<begin_reign> reign_course::takeover_epoch(const broker_name& broker, name_state& name,
                                                        time_point now) {
  const auto* former = agreed_.find(broker);
  const auto* fuller = former == nullptr ? nullptr : fuller_than_empty_master(*former, name, now);
  auto& takeover = name.takeover;
  if (takeover && !takeover->is_forced && fuller == nullptr) takeover.reset();
  if (!takeover && fuller != nullptr) takeover = {fuller->report.member, now, false};
  if (!takeover) return std::nullopt;
  const auto& successor = name.members.at(takeover->member);
  const bool is_master = former != nullptr && former->reign.master == takeover->member
                         && former->master_life == successor.report.life;
  // The second lease lets the master report what it has acknowledged in the first.
  const auto wait = (takeover->is_forced ? 1 : 2) * rules_.lease + lease_margin();
  if (!is_master && now < takeover->since + wait) return std::nullopt;
  const bool is_forced = std::exchange(takeover, std::nullopt)->is_forced;
  if (!lives(successor, now)) return std::nullopt;
  auto next = reign_of(successor, former, name);
  next.next.reign.in_sync = {successor.report.member};
  next.next.copy_ids = {successor.report.copy_id};
  next.next.is_forced = is_forced;
  return next;
}

std::int64_t reign_course::new_generation(const registered_reign* former, const name_state& name) {
  std::int64_t reported = 0, used = former == nullptr ? 0 : former->reign.epoch;
  for (const auto& [id, one] : name.members) {
    reported = std::max(reported, one.report.epoch);
    used = std::max(used, one.condition.newest_epoch);
  }
  return reported > used && reported == epoch_floor(generation_of(reported)) ? reported : 0;
}

/// The logs of former learners are prefixes of one log, and all are promoted at the same moment.
std::optional<begin_reign> reign_course::generation_epoch(const registered_reign* former,
                                                          name_state& name, std::int64_t floor,
                                                          time_point now) const {
  const member_state* longest = nullptr;
  for (const auto& [id, one] : name.members)
    if (one.report.epoch == floor && lives(one, now)
        && (longest == nullptr || is_longer(one.report, longest->report)))
      longest = &one;
  if (longest == nullptr || !name.promoted_at) name.promoted_at = now;
  // A site that was active already: a replica that has not joined yet may have more.
  const bool awaits_replica =
    former != nullptr && longest != nullptr
    && generation_of(longest->report.last_epoch.number) == generation_of(former->reign.epoch)
    && std::ranges::any_of(former->reign.in_sync, [&](std::int64_t id) {
         const auto one = name.members.find(id);
         return one == name.members.end() || one->second.report.epoch != floor;
       });
  if (longest == nullptr
      || now < *name.promoted_at + (awaits_replica ? rules_.lease * 2 : rules_.lease / 4))
    return std::nullopt;
  name.promoted_at.reset();
  name.takeover.reset();
  auto next = reign_of(*longest, former, name);
  next.next.reign.in_sync = {longest->report.member};
  next.next.copy_ids = {longest->report.copy_id};
  next.next.quorum = 0;
  return next;
}

} // namespace cafmq
