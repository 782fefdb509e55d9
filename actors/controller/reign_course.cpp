#include "actors/controller/reign_course.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/controller/handover_rule.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// A controller that was suspended for longer begins all waits again.
constexpr std::chrono::seconds suspension_min{5};

bool has_all_confirmed(const registered_reign& agreed, const election::replica& one) {
  return !election::may_lack_end(agreed, one.report) && !one.standing.is_restored
         && (agreed.waits_for_copies || agreed.reign.master == one.report.member);
}

/// Who was in sync has everything until the new master acknowledges without it, living or not. So
/// the next reign is safe, too, when this master dies before its first message.
void keep_in_sync(const registered_reign& former, const election::observations& name,
                  registered_reign& next) {
  for (std::size_t i = 0; i < former.reign.in_sync.size() && i < former.copy_ids.size(); ++i) {
    const auto id = former.reign.in_sync[i];
    const auto found = name.members.find(id);
    const bool is_cut =
      found != name.members.end() && found->second.report.copy_id != former.copy_ids[i];
    if (id == next.reign.master || is_cut) continue;
    const auto place =
      std::ranges::lower_bound(next.reign.in_sync, id) - next.reign.in_sync.begin();
    next.reign.in_sync.insert(next.reign.in_sync.begin() + place, id);
    next.copy_ids.insert(next.copy_ids.begin() + place, former.copy_ids[i]);
  }
}

} // namespace

void reign_course::begin(time_point now) {
  began_ = now;
  names_.clear();
  under_way_.clear();
  changed_.clear();
}

void reign_course::note_running(time_point now) {
  if (now - std::exchange(ran_, now) > std::max<milliseconds>(2 * rules_.lease, suspension_min))
    began_ = now;
}

void reign_course::set_wall_time(wall_time_ms now) {
  constexpr wall_time_ms start_of_2024 = 1'704'067'200'000; // RocketMQ's epochs have 31 bits
  used_epochs_ = std::max<std::int64_t>(0, (now - start_of_2024) / 1'000);
}

void reign_course::hear(const report_replica& whole, time_point now) {
  const auto& report = whole.member;
  if (std::max({report.epoch, report.last_epoch.number, whole.condition.newest_epoch})
      >= master_epoch_max)
    return;
  election::replica one{report, now, now, whole.standing, whole.condition};
  auto& name = names_.try_emplace(report.broker, name_state{{{}, now, began_}}).first->second;
  compare_reach(one, name, now);
  const auto condition = one.condition;
  const auto known = name.members.find(report.member);
  if (known != name.members.end() && known->second.report.life == report.life)
    one.since = known->second.since;
  if (is_older_copy(one, known == name.members.end() ? nullptr : &known->second))
    one.standing.is_restored = true;
  // A new leader has missed the beginning of a fault, and all that it hears is news. So it leaves
  // only the time for the probes.
  const auto noticed = now - began_ < rules_.lease / 2 ? now - rules_.lease / 4 : now;
  // When a replica or a link returns, the master gets the time to notice it, too.
  if (name.faulty_since && known != name.members.end()
      && !std::ranges::includes(known->second.condition.reachable, condition.reachable))
    name.faulty_since = std::max(*name.faulty_since, noticed);
  name.members.insert_or_assign(report.member, std::move(one));
  const auto* agreed = agreed_.find(report.broker);
  if (agreed == nullptr) return;
  // An earlier leader has begun an election.
  if (condition.fence.epoch == agreed->reign.epoch) open_fence(*agreed, name, now);
  if (agreed->reign.master != report.member || agreed->master_life != report.life) return;
  name.master_heard = now;
  if (agreed->waits_for_copies) name.acknowledged = condition.acknowledged;
  if (condition.fault == replica_fault::none) {
    name.faulty_since.reset();
  } else if (!name.faulty_since) {
    name.faulty_since = noticed;
    name.needs_record = true;
    changed_.insert(report.broker);
  }
}

/// D24: a store that has been rolled back would vote as if it had lost nothing. It is known by a
/// log that ends before what the same store has reported as stable.
bool reign_course::is_older_copy(const election::replica& one,
                                 const election::replica* earlier) const {
  const auto& report = one.report;
  const auto* agreed = agreed_.find(report.broker);
  if (one.standing.is_verified || agreed == nullptr || !agreed->waits_for_copies
      || !election::has_its_disk(*agreed, report) || planted(bug::elect_older_copy))
    return false;
  if (earlier != nullptr && earlier->standing.is_verified)
    return one.condition.tip < earlier->condition.stable;
  if (earlier != nullptr && earlier->standing.is_restored && earlier->report.life == report.life)
    return true;
  const auto recorded = agreed_.replicas_of(report.broker).stable;
  const auto stable = recorded.find(report.member);
  return stable != recorded.end() && one.condition.tip < stable->second;
}

/// Replicas report at different moments, so one report may only be newer than the others.
void reign_course::compare_reach(election::replica& one, const name_state& name,
                                 time_point now) const {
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

void reign_course::lose(const broker_name& broker, std::int64_t member) {
  const auto name = names_.find(broker);
  if (name == names_.end()) return;
  const auto found = name->second.members.find(member);
  if (found != name->second.members.end()) found->second.is_lost = true;
}

std::vector<std::int64_t> reign_course::gone(const broker_name& broker, time_point now) const {
  std::vector<std::int64_t> result;
  const auto* agreed = agreed_.find(broker);
  const auto name = names_.find(broker);
  if (agreed == nullptr || name == names_.end()) return result;
  for (const auto id : agreed->reign.in_sync) {
    const auto found = name->second.members.find(id);
    if (found != name->second.members.end() && !lives(found->second, now)) result.push_back(id);
  }
  return result;
}

election::facts reign_course::facts_of(const broker_name& broker, const name_state& name,
                                       time_point now) const {
  return {broker,
          agreed_.find(broker),
          agreed_.replicas_of(broker),
          name,
          rules_,
          now,
          began_,
          agreed_.all().empty(),
          controllers_};
}

bool reign_course::misses_master(time_point now) const {
  return std::ranges::any_of(agreed_.all(), [&](const auto& one) {
    const auto name = names_.find(one.first);
    return name == names_.end() || name->second.faulty_since
           || running_master(facts_of(one.first, name->second, now)) == nullptr;
  });
}

void reign_course::open_fence(const registered_reign& agreed, name_state& name, time_point now) {
  if (name.fence.epoch == agreed.reign.epoch) return;
  name.fence = {agreed.reign.epoch, now.time_since_epoch().count()};
  changed_.insert(agreed.reign.broker);
}

void reign_course::track_waits(const election::facts& facts, name_state& name) {
  if (const auto floor = new_generation(facts); floor > 0) {
    const bool is_reported = std::ranges::any_of(name.members, [&](const auto& one) {
      return one.second.report.epoch == floor && is_running(facts, one.second);
    });
    if (!is_reported || !name.promoted_at) name.promoted_at = facts.now;
    return;
  }
  const auto* fuller = fuller_than_empty_master(facts);
  auto& takeover = name.takeover;
  if (takeover && !takeover->is_forced && fuller == nullptr) takeover.reset();
  if (!takeover && fuller != nullptr) takeover = {fuller->report.member, facts.now, false};
  if (takeover && facts.now >= takeover_time(facts)
      && running_replica(facts, takeover->member) == nullptr)
    takeover.reset();
}

begin_reign reign_course::reign_of(const election::facts& facts,
                                   const election::outcome& outcome) const {
  const auto& master = outcome.elected->report;
  const auto* former = facts.agreed;
  begin_reign result;
  auto& next = result.next;
  next.reign.broker = master.broker;
  next.reign.master = master.member;
  next.reign.address = master.address;
  next.master_life = master.life;
  next.waits_for_copies = master.waits_for_copies;
  if (former != nullptr) {
    result.former_epoch = former->reign.epoch;
    result.former_revision = former->reign.revision;
    next.doubtful_epoch = former->doubtful_epoch;
  }
  auto epoch = former != nullptr ? result.former_epoch : used_epochs_;
  // D30: a log takes the master epoch as its own only if it lists no later one.
  for (const auto& [id, one] : facts.seen.members)
    epoch =
      std::max({epoch, one.report.epoch, one.report.last_epoch.number, one.condition.newest_epoch});
  next.reign.in_sync = {next.reign.master};
  next.copy_ids = {master.copy_id};
  const bool keeps_set = former != nullptr && outcome.because != election::basis::alone;
  if (keeps_set && former->quorum == 0 && former->waits_for_copies) {
    keep_in_sync(*former, facts.seen, next);
  } else if (keeps_set && former->quorum > 0 && outcome.because == election::basis::complete) {
    next.reign.in_sync = former->reign.in_sync;
    next.copy_ids = former->copy_ids;
    next.quorum = former->quorum;
  }
  next.reign.epoch = epoch + 1;
  if (outcome.is_doubtful) next.doubtful_epoch = next.reign.epoch;
  assert(next.reign.epoch > result.former_epoch && next.reign.epoch > master.last_epoch.number);
  assert(std::ranges::is_sorted(next.reign.in_sync));
  assert(std::ranges::binary_search(next.reign.in_sync, next.reign.master));
  assert(next.copy_ids.size() == next.reign.in_sync.size());
  return result;
}

std::vector<begin_reign> reign_course::due(time_point now) {
  std::vector<begin_reign> result;
  for (auto& [broker, name] : names_) {
    if (under_way_.contains(broker)) continue;
    const auto facts = facts_of(broker, name, now);
    track_waits(facts, name);
    const auto outcome = decide(facts);
    if (outcome.needs_votes) open_fence(*facts.agreed, name, now);
    if (outcome.elected == nullptr) continue;
    const auto& master = *outcome.elected;
    assert(lives(master, now));
    auto next = reign_of(facts, outcome);
    // What the register says of the replicas holds no longer in a new generation.
    const bool is_promoted = new_generation(facts) > 0;
    const auto* former = is_promoted ? nullptr : facts.agreed;
    next.next.is_forced = !is_promoted && name.takeover && name.takeover->is_forced;
    name.takeover.reset();
    name.promoted_at.reset();
    if (former != nullptr && !former->waits_for_copies && master.standing.is_verified
        && election::is_intact(*former, master.report))
      name.succeeded.insert(former->reign.in_sync.begin(), former->reign.in_sync.end());
    else
      name.succeeded.clear();
    if (former != nullptr && has_all_confirmed(*former, master)
        && next.next.quorum == former->quorum)
      name.lossless_epoch = next.next.reign.epoch;
    under_way_.insert(broker);
    result.push_back(std::move(next));
  }
  return result;
}

/// Only a planned switchover loses nothing without synchronous replication.
std::vector<std::pair<broker_name, hand_over>> reign_course::due_switchovers(time_point now) {
  std::vector<std::pair<broker_name, hand_over>> result;
  for (auto& [broker, name] : names_) {
    const auto* agreed = agreed_.find(broker);
    if (agreed == nullptr || agreed->waits_for_copies) continue;
    const auto facts = facts_of(broker, name, now);
    const auto* successor = fittest(facts, replacements(facts));
    if (successor == nullptr) continue;
    result.emplace_back(broker, hand_over{agreed->reign.epoch, successor->report.member});
    name.faulty_since = now + 2 * rules_.lease; // when the attempt has ended
  }
  return result;
}

/// The new master has not reported in its reign yet, and has all its time.
void reign_course::settle(const broker_name& broker, time_point now) {
  under_way_.erase(broker);
  const auto name = names_.find(broker);
  if (name == names_.end()) return;
  name->second.master_heard = now;
  name->second.faulty_since.reset();
}

std::optional<begin_reign> reign_course::succession(const broker_name& broker,
                                                    std::int64_t successor, time_point now) {
  const auto* former = agreed_.find(broker);
  const auto name = names_.find(broker);
  if (former == nullptr || name == names_.end() || under_way_.contains(broker)) return std::nullopt;
  const auto found = name->second.members.find(successor);
  if (found == name->second.members.end() || !lives(found->second, now)
      || !election::is_intact(*former, found->second.report))
    return std::nullopt;
  under_way_.insert(broker);
  auto next =
    reign_of(facts_of(broker, name->second, now), {&found->second, election::basis::complete});
  name->second.lossless_epoch = next.next.reign.epoch;
  return next;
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

election_description reign_course::describe(const describe_election& query) const {
  const auto name = names_.find(query.broker);
  const auto* agreed = agreed_.find(query.broker);
  const bool is_forced =
    agreed != nullptr && agreed->reign.epoch == query.epoch && agreed->is_forced;
  if (name == names_.end()) return {false, is_forced};
  return {name->second.lossless_epoch == query.epoch, is_forced || rules_.may_elect_unclean};
}

bool reign_course::is_in_sync(const broker_name& broker, std::int64_t member) const {
  const auto* agreed = agreed_.find(broker);
  return agreed != nullptr && std::ranges::binary_search(agreed->reign.in_sync, member);
}

std::vector<std::string> reign_course::problems(time_point now) const {
  std::vector<std::string> result;
  if (now < began_ + rules_.lease_with_margin()) return result; // not all have reported yet
  const auto add = [&](const broker_name& broker, const name_state& name) {
    if (auto problem = decide(facts_of(broker, name, now)).problem; !problem.empty())
      result.push_back(std::move(problem));
  };
  for (const auto& [broker, name] : names_)
    add(broker, name);
  for (const auto& [broker, agreed] : agreed_.all())
    if (!names_.contains(broker)) add(broker, {});
  return result;
}

bool reign_course::forget(const broker_name& broker, time_point now) {
  if (now - began_ < rules_.lease || under_way_.contains(broker)) return false;
  const auto name = names_.find(broker);
  if (name == names_.end()) return true;
  for (const auto& [id, one] : name->second.members)
    if (!one.is_lost && now - one.heard < rules_.lease) return false;
  names_.erase(name);
  return true;
}

} // namespace cafmq
