#include "actors/controller/reign_course.hpp"

#include <algorithm>
#include <cassert>
#include <tuple>
#include <utility>

#include "actors/rules/force_command.hpp"
#include "messages/codec/metadata_json.hpp"

namespace cafmq {

namespace {

/// As long as a master without controllers waits for its slaves.
constexpr std::chrono::seconds missing_patience{30};

bool has_log(const report_member& one) {
  return one.epoch > 0 || one.last_epoch.number > 0 || one.log_end.value > 0;
}

/// Null: it was not in sync.
const std::string* copy_in(const registered_reign& agreed, std::int64_t member) {
  const auto& members = agreed.reign.in_sync;
  const auto found = std::ranges::lower_bound(members, member);
  if (found == members.end() || *found != member) return nullptr;
  const auto place = static_cast<std::size_t>(found - members.begin());
  return place < agreed.copy_ids.size() ? &agreed.copy_ids[place] : nullptr;
}

/// It was in sync with this very disk. A power cut may have taken messages since.
bool has_its_disk(const registered_reign& agreed, const report_member& one) {
  const auto* copy = copy_in(agreed, one.member);
  return copy != nullptr && is_same_store(*copy, one.copy_id);
}

/// Where copies are not waited for, nobody has all messages for certain, and the longest log is the
/// best.
bool is_in_sync_still(const registered_reign& agreed, const report_member& one) {
  const auto* copy = copy_in(agreed, one.member);
  return copy != nullptr
         && (agreed.waits_for_copies ? *copy == one.copy_id : is_same_store(*copy, one.copy_id));
}

/// Its machine has lost its power since it was in sync, and the log perhaps its end.
bool may_lack_end(const registered_reign& agreed, const report_member& one) {
  const auto* copy = copy_in(agreed, one.member);
  return copy == nullptr || *copy != one.copy_id;
}

bool has_all_confirmed(const registered_reign& agreed, const report_member& one,
                       const replica_standing& standing) {
  return !may_lack_end(agreed, one) && !standing.is_restored
         && (agreed.waits_for_copies || agreed.reign.master == one.member);
}

std::string list(const std::vector<std::int64_t>& members) {
  std::string result;
  for (const auto one : members)
    result += (result.empty() ? "" : ", ") + std::to_string(one);
  return result;
}

} // namespace

bool reign_course::is_longer(const report_member& one, const report_member& other) {
  return std::tuple{one.last_epoch.number, one.log_end.value}
         > std::tuple{other.last_epoch.number, other.log_end.value};
}

void reign_course::begin(time_point now) {
  began_ = now;
  names_.clear();
  under_way_.clear();
  changed_.clear();
}

void reign_course::note_running(time_point now) {
  if (now - std::exchange(ran_, now)
      > std::max<milliseconds>(2 * rules_.lease, missing_patience / 6))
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
  member_state one{report, now, now, whole.standing, whole.condition};
  auto& name = names_.try_emplace(report.broker, name_state{{}, now, began_}).first->second;
  compare_reach(one, name, now);
  const auto condition = one.condition;
  const auto known = name.members.find(report.member);
  if (known != name.members.end() && known->second.report.life == report.life)
    one.since = known->second.since;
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
  if (condition.fault == replica_fault::none) {
    name.faulty_since.reset();
  } else if (!name.faulty_since) {
    name.faulty_since = noticed;
    name.needs_record = true;
    changed_.insert(report.broker);
  }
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

bool reign_course::is_intact(const registered_reign& agreed, const report_member& one) {
  return is_in_sync_still(agreed, one);
}

/// Two clocks may run differently fast.
reign_course::milliseconds reign_course::lease_margin() const { return rules_.lease / 20; }

/// The process that had the office, or it can only acknowledge what its successor has.
bool reign_course::has_ended(const registered_reign& agreed, const name_state& name,
                             time_point now) const {
  const auto found = name.members.find(agreed.reign.master);
  if (found == name.members.end())
    return agreed.waits_for_copies && now >= began_ + rules_.lease / 2; // it would have reported
  const auto& master = found->second;
  // From the same disk, which one process has at a time.
  if (master.report.life != agreed.master_life) return has_its_disk(agreed, master.report);
  return master.is_lost && agreed.waits_for_copies;
}

/// Before the lease is over, all that could follow must have reported: after a power cut the first
/// that is back may not have the longest log.
bool reign_course::is_vacant(const registered_reign& agreed, const name_state& name,
                             time_point now) const {
  if (now >= std::max(began_, name.master_heard) + rules_.lease + lease_margin()) return true;
  return has_ended(agreed, name, now)
         && std::ranges::all_of(agreed.reign.in_sync, [&](std::int64_t id) {
              const auto found = name.members.find(id);
              return id == agreed.reign.master
                     || (found != name.members.end() && lives(found->second, now));
            });
}

const reign_course::member_state* reign_course::best(const registered_reign* in_sync_of,
                                                     const name_state& name, time_point now) const {
  const member_state* result = nullptr;
  for (const auto& [id, one] : name.members) {
    if (!lives(one, now)) continue;
    if (in_sync_of != nullptr && !is_in_sync_still(*in_sync_of, one.report)) continue;
    // Of equal logs, new controllers keep the master that is running.
    if (result == nullptr || is_longer(one.report, result->report)
        || (one.standing.is_master && !is_longer(result->report, one.report)))
      result = &one;
  }
  return result;
}

bool reign_course::is_unrelated(const member_state& one) const {
  const auto& broker = one.report.broker;
  const auto* agreed = agreed_.find(broker);
  if (agreed == nullptr || has_its_disk(*agreed, one.report)) return false;
  const auto recorded = agreed_.replicas_of(broker).log_id;
  return !recorded.empty() && !one.condition.log_id.empty() && one.condition.log_id != recorded;
}

const reign_course::member_state* reign_course::longest_related(const name_state& name,
                                                                time_point now) const {
  const member_state* result = nullptr;
  for (const auto& [id, one] : name.members)
    if (lives(one, now) && !is_unrelated(one)
        && (result == nullptr || is_longer(one.report, result->report)))
      result = &one;
  return result;
}

/// If the winner's store is an old copy, a replica that fell behind may still be ahead of it.
const reign_course::member_state*
reign_course::or_longer(const member_state* winner, const name_state& name, time_point now) const {
  const auto* longest = longest_related(name, now);
  return is_longer(longest->report, winner->report) ? longest : winner;
}

/// All that were in sync may have lost the ends of their logs. Together with the others they have
/// what is left: when all are back, and have said how their logs are now, the longest goes on. Who
/// is known to be missing gets more time than who may not exist.
const reign_course::member_state* reign_course::best_after_cut(const registered_reign& former,
                                                               const name_state& name,
                                                               time_point now) const {
  auto last = began_;
  bool all_are_back = true;
  for (const auto id : former.reign.in_sync) {
    const auto found = name.members.find(id);
    const bool is_back = found != name.members.end() && lives(found->second, now)
                         && has_its_disk(former, found->second.report);
    if (!is_back && former.waits_for_copies)
      return nullptr; // it may have all that was acknowledged
    all_are_back &= is_back;
    if (is_back) last = std::max(last, found->second.since);
  }
  // A member that this controller has not heard of yet may be on its way back, too.
  all_are_back &= std::ranges::all_of(former.former_members,
                                      [&](std::int64_t id) { return name.members.contains(id); });
  const bool all_have_said =
    all_are_back && std::ranges::all_of(name.members, [&](const auto& one) {
      return lives(one.second, now) && one.second.has_said(last);
    });
  const bool has_others = name.members.size() > former.reign.in_sync.size();
  const auto patience = !all_have_said ? missing_patience
                        : has_others   ? milliseconds{0}
                                       : rules_.lease;
  return now < last + patience ? nullptr : longest_related(name, now);
}

const reign_course::member_state* reign_course::successor(const registered_reign& former,
                                                          const name_state& name,
                                                          time_point now) const {
  const auto* result = best(&former, name, now);
  if (result != nullptr && !may_lack_end(former, result->report)) {
    if (!unheard_in_sync(former, name, now).empty()) return nullptr;
    // With a quorum, one member alone may lack acknowledged records.
    if (former.quorum == 0)
      return result->standing.is_verified ? result : or_longer(result, name, now);
  }
  if (result == nullptr && !former.waits_for_copies) return nullptr; // nobody in sync lives
  if (result != nullptr && result->standing.is_restored && !unheard_peers(name, now).empty())
    return nullptr;
  return best_after_cut(former, name, now);
}

/// Who was in sync has everything until the new master acknowledges without it, living or not. So
/// the next reign is safe, too, when this master dies before its first message.
void reign_course::keep_in_sync(const registered_reign& former, const name_state& name,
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

begin_reign reign_course::reign_of(const member_state& master, const registered_reign* former,
                                   const name_state& name, has_all complete) const {
  begin_reign result;
  auto& next = result.next;
  next.reign.broker = master.report.broker;
  next.reign.master = master.report.member;
  next.reign.address = master.report.address;
  next.master_life = master.report.life;
  next.waits_for_copies = master.report.waits_for_copies;
  if (former != nullptr) {
    result.former_epoch = former->reign.epoch;
    result.former_revision = former->reign.revision;
  }
  auto epoch = former != nullptr ? result.former_epoch : used_epochs_;
  // D30: a log takes the master epoch as its own only if it lists no later one.
  for (const auto& [id, one] : name.members)
    epoch =
      std::max({epoch, one.report.epoch, one.report.last_epoch.number, one.condition.newest_epoch});
  next.reign.in_sync = {next.reign.master};
  next.copy_ids = {master.report.copy_id};
  if (former != nullptr && former->quorum == 0 && former->waits_for_copies) {
    keep_in_sync(*former, name, next);
  } else if (former != nullptr && former->quorum > 0 && complete == has_all::certainly) {
    next.reign.in_sync = former->reign.in_sync;
    next.copy_ids = former->copy_ids;
    next.quorum = former->quorum;
  }
  next.reign.epoch = epoch + 1;
  assert(next.reign.epoch > result.former_epoch
         && next.reign.epoch > master.report.last_epoch.number);
  assert(std::ranges::is_sorted(next.reign.in_sync));
  assert(std::ranges::binary_search(next.reign.in_sync, next.reign.master));
  assert(next.copy_ids.size() == next.reign.in_sync.size());
  return result;
}

/// All could be the first master. The others get a moment to report, and a longer one when there
/// are logs already: the longest must not be missed.
std::optional<begin_reign> reign_course::first_reign(const name_state& name, time_point now) const {
  const bool has_logs =
    std::ranges::any_of(name.members, [](const auto& one) { return has_log(one.second.report); });
  const auto wait = has_logs ? rules_.lease + lease_margin() : rules_.lease / 4;
  const auto* master = best(nullptr, name, now);
  if (now < name.first_heard + wait || master == nullptr || !unheard_peers(name, now).empty()
      || absent_replicas(name, now) > 0)
    return std::nullopt;
  return reign_of(*master, nullptr, name);
}

std::optional<begin_reign> reign_course::next_reign(const registered_reign& former,
                                                    name_state& name, time_point now) {
  if (former.waits_for_copies)
    if (auto better = replacements(former, name, now); !better.empty())
      return replacing_epoch(former, std::move(better), name, now);
  const bool is_fenced = name.fence.epoch == former.reign.epoch;
  if (const auto* running = running_master(former, name, now); running != nullptr && is_fenced)
    return reign_of(*running, &former, name, has_all::certainly);
  if (!is_fenced && !is_vacant(former, name, now)) return std::nullopt;
  if (can_vote(former, name, now)) return voted_epoch(former, name, now);
  const auto* master = successor(former, name, now);
  if (master == nullptr && rules_.may_elect_unclean
      && now >= std::max(began_, name.master_heard) + 2 * rules_.lease)
    master = best(nullptr, name, now);
  if (master == nullptr) return std::nullopt;
  // The master was only silent, and is there again: it keeps its office.
  if (master->report.member == former.reign.master && master->report.life == former.master_life)
    return std::nullopt;
  return reign_of(*master, &former, name);
}

std::vector<begin_reign> reign_course::due(time_point now) {
  std::vector<begin_reign> result;
  for (auto& [broker, name] : names_) {
    if (under_way_.contains(broker)) continue;
    const auto* former = agreed_.find(broker);
    const auto floor = new_generation(former, name);
    auto next =
      floor > 0 ? generation_epoch(former, name, floor, now) : takeover_epoch(broker, name, now);
    if (!next && !name.takeover && floor == 0)
      next = former == nullptr ? first_reign(name, now) : next_reign(*former, name, now);
    if (!next) continue;
    const auto& master = name.members.at(next->next.reign.master);
    assert(lives(master, now));
    if (floor > 0) former = nullptr; // what it says of the replicas holds no longer
    if (former != nullptr && !former->waits_for_copies && master.standing.is_verified
        && is_in_sync_still(*former, master.report))
      name.succeeded.insert(former->reign.in_sync.begin(), former->reign.in_sync.end());
    else
      name.succeeded.clear();
    if (former != nullptr && has_all_confirmed(*former, master.report, master.standing)
        && next->next.quorum == former->quorum)
      name.lossless_epoch = next->next.reign.epoch;
    under_way_.insert(broker);
    result.push_back(std::move(*next));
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
      || !is_in_sync_still(*former, found->second.report))
    return std::nullopt;
  under_way_.insert(broker);
  auto next = reign_of(found->second, former, name->second, has_all::certainly);
  name->second.lossless_epoch = next.next.reign.epoch;
  return next;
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
  if (now < began_ + rules_.lease + lease_margin()) return result; // not all have reported yet
  for (const auto& [broker, name] : names_)
    if (agreed_.find(broker) == nullptr)
      if (auto problem = waiting_problem(broker, name, now); !problem.empty())
        result.push_back(std::move(problem));
  for (const auto& [broker, agreed] : agreed_.all()) {
    const auto name = names_.find(broker);
    if (name != names_.end()
        && (!is_vacant(agreed, name->second, now) || can_vote(agreed, name->second, now)
            || successor(agreed, name->second, now)))
      continue;
    if (auto problem = name == names_.end() ? "" : waiting_problem(broker, name->second, now);
        !problem.empty()) {
      result.push_back(std::move(problem));
      continue;
    }
    auto missing = agreed.reign.in_sync;
    std::erase_if(missing, [&, &agreed = agreed](std::int64_t id) {
      if (name == names_.end()) return false;
      const auto found = name->second.members.find(id);
      return found != name->second.members.end() && lives(found->second, now)
             && has_its_disk(agreed, found->second.report);
    });
    // Where copies are not waited for, one that lives leads sooner or later.
    const bool somebody_may =
      name != names_.end() && !agreed.waits_for_copies && best(&agreed, name->second, now);
    if (missing.empty() || somebody_may) {
      result.push_back(broker.value
                       + " has no master yet: the in-sync replicas may have lost their last "
                         "messages, so the controllers wait for the others for up to "
                       + std::to_string(missing_patience.count()) + " s");
      continue;
    }
    const bool others_live = name != names_.end() && best(nullptr, name->second, now) != nullptr;
    result.push_back(
      broker.value + " has no master, because no replica with all its messages is "
      + (agreed.quorum > 0 ? "known to be " : "") + "running. Start replica " + list(missing)
      + " with its own disk"
      + (others_live ? ". If its disk is lost, promote a running replica with "
                         + force_command(broker.value, "ID")
                         + ", or with enableElectUncleanMaster on the controllers; the messages "
                           "that it lacks are then lost"
                     : ""));
  }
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
