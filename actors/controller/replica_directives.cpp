#include <algorithm>
#include <utility>

#include "actors/controller/reign_course.hpp"
#include "messages/codec/metadata_json.hpp"

// What the controller leader tells replicas and tools, and records about replicas.

namespace cafmq {

namespace {

/// As many as a master admits.
constexpr std::size_t recorded_replicas_max = 100;

} // namespace

std::vector<known_replica> reign_course::replicas(const broker_name& broker, time_point now) const {
  std::map<std::int64_t, known_replica> all;
  for (const auto& [id, address] : agreed_.replicas_of(broker).addresses)
    all[id] = {id, address};
  if (const auto name = names_.find(broker); name != names_.end())
    for (const auto& [id, one] : name->second.members)
      all[id] = {id, one.report.address, lives(one, now), one.condition.fault};
  std::vector<known_replica> result;
  result.reserve(all.size());
  for (auto& [id, one] : all)
    result.push_back(std::move(one));
  return result;
}

std::optional<std::string> reign_course::rival_of(const report_member& report,
                                                  time_point now) const {
  const auto* agreed = agreed_.find(report.broker);
  const auto name = names_.find(report.broker);
  if (agreed == nullptr || name == names_.end()) return std::nullopt;
  const auto known = name->second.members.find(report.member);
  if (known == name->second.members.end()) return std::nullopt;
  const auto& other = known->second.report;
  if (lives(known->second, now) && other.address != report.address
      && election::is_intact(*agreed, other) && !is_same_store(other.copy_id, report.copy_id))
    return other.address;
  return std::nullopt;
}

replica_directive reign_course::directive_for(const report_member& report, time_point now) const {
  replica_directive result;
  auto& told = result.told;
  told.reign.broker = report.broker;
  told.lease = rules_.lease;
  told.moment = now.time_since_epoch().count();
  const auto* agreed = agreed_.find(report.broker);
  if (agreed == nullptr) return result;
  static const name_state unheard{};
  const auto found = names_.find(report.broker);
  const auto& name = found != names_.end() ? found->second : unheard;
  const auto epoch = agreed->reign.epoch;
  const bool is_master = agreed->reign.master == report.member;
  const bool has_restarted = is_master && agreed->master_life != report.life;
  if (name.fence.epoch == epoch && (!is_master || has_restarted)) result.fence = name.fence;
  if (has_restarted) return result;
  told.reign = agreed->reign;
  result.quorum = agreed->quorum;
  result.doubtful_epoch = agreed->doubtful_epoch;
  result.replicas = replicas(report.broker, now);
  result.log_id = agreed_.replicas_of(report.broker).log_id;
  result.wants_probes = name.faulty_since.has_value();
  // A successor may be elected at any moment: no more time for this one.
  if (is_master && (under_way_.contains(report.broker) || name.takeover))
    told.lease = milliseconds{0};
  if (is_master)
    told.gone = gone(report.broker, now);
  else
    result.may_discard =
      rules_.may_elect_unclean || agreed->is_forced || name.succeeded.contains(report.member);
  return result;
}

std::set<broker_name> reign_course::take_changed() { return std::exchange(changed_, {}); }

std::optional<replica_record> reign_course::due_record(const broker_name& broker, time_point now) {
  const auto* agreed = agreed_.find(broker);
  const auto name = names_.find(broker);
  if (agreed == nullptr || name == names_.end()) return std::nullopt;
  const auto recorded = agreed_.replicas_of(broker);
  auto record = recorded;
  for (const auto& [id, one] : name->second.members)
    if (record.addresses.size() < recorded_replicas_max || record.addresses.contains(id))
      record.addresses[id] = one.report.address;
  const auto* master = running_master(facts_of(broker, name->second, now));
  if (master != nullptr && !master->condition.log_id.empty())
    record.log_id = master->condition.log_id;
  if (agreed->waits_for_copies && now >= name->second.position_recorded + rules_.lease) {
    for (const auto& [id, one] : name->second.members)
      if (one.standing.is_verified && record.addresses.contains(id))
        record.stable[id] = one.condition.stable;
    if (record.stable != recorded.stable) name->second.position_recorded = now;
  }
  const bool is_due = std::exchange(name->second.needs_record, false) || record != recorded;
  return is_due ? std::optional{record} : std::nullopt;
}

std::optional<replica_record> reign_course::without_stopped(const broker_name& broker,
                                                            time_point now,
                                                            const std::string& address) {
  const auto name = names_.find(broker);
  if (now - began_ < rules_.lease || name == names_.end() || name->second.takeover)
    return std::nullopt;
  auto record = agreed_.replicas_of(broker);
  bool has_stopped = false;
  for (const auto& one : replicas(broker, now)) {
    if (one.is_running || (!address.empty() && one.address != address)) continue;
    if (is_in_sync(broker, one.id)) return std::nullopt;
    record.addresses.erase(one.id);
    record.stable.erase(one.id);
    name->second.members.erase(one.id);
    has_stopped = true;
  }
  return has_stopped ? std::optional{record} : std::nullopt;
}

} // namespace cafmq
