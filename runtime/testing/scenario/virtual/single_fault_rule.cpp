#include "runtime/testing/scenario/virtual/single_fault_rule.hpp"

#include <algorithm>

#include "runtime/testing/scenario/step_table.hpp"
#include "runtime/testing/scenario/virtual/log_contents.hpp"

namespace cafmq::scenario {

namespace {

/// Stands for a replica while all links of a broker name are faulty. No process has such a name.
constexpr std::string_view whole_network = "the network";

bool disturbs_link(deed what) { return disturbs(what, step_disturbs::link); }

/// An operator may do these while other replicas are stopped, too.
bool is_maintenance(deed what) {
  return what == deed::stop || destroys(what, step_destroys::store)
         || destroys(what, step_destroys::file);
}

bool affects_replica(const step& what) { return is_fault(what) || what.what == deed::stop; }

} // namespace

std::string single_fault_rule::admit(const step& what) {
  if (!story_.is_strict) return {};
  if (what.what == deed::move_clock) return admit_clock(what);
  if (has_standby(story_)) return {}; // it has no step that takes a record
  end_faults(what);
  const auto victims = victims_of(what);
  // It takes nothing that a replica has confirmed, so it counts against none.
  if (what.what == deed::power_cut && victims.size() > 1 && !story_.pause_max
      && syncs_each_send(story_)) {
    for (const auto& victim : victims) {
      const auto broker = broker_name_of(story_, victim);
      if (faulty_.contains(broker) && !has_recovered(broker))
        return faulty_.at(broker) + " has not recovered from its fault";
    }
    return {};
  }
  std::set<std::string> brokers;
  for (const auto& victim : victims) {
    const auto broker = broker_name_of(story_, victim);
    if (!brokers.insert(broker).second && what.what != deed::stop)
      return "it hits several replicas of " + broker;
    if (auto reason = objection(what, victim); !reason.empty()) return reason;
  }
  for (const auto& victim : victims)
    note(what, victim);
  return {};
}

void single_fault_rule::announced(const reign& now) {
  in_sync_[now.broker.value] = now.in_sync;
  replicates(now.address.substr(0, now.address.find(':')));
}

void single_fault_rule::starts(const std::string& process) {
  awaits_damage_.erase(process);
  rejoined_.erase(process);
}

void single_fault_rule::replicates(const std::string& replica) {
  rejoined_.emplace(replica, cluster_.system.now());
}

std::string single_fault_rule::admit_clock(const step& what) {
  auto errors = clock_errors_;
  for (const auto& name : what.who) {
    for (const auto& other : replicas_of(story_, name))
      if (other != name && errors[other].count() != 0) return "the clock of " + other + " is wrong";
    errors[name] += what.by;
  }
  clock_errors_ = std::move(errors);
  return {};
}

/// A link between two replicas counts against its first end, unless the other is faulty already.
/// Links to clients and name servers count against no replica.
std::vector<std::string> single_fault_rule::victims_of(const step& what) const {
  if (!affects_replica(what)) return {};
  if (disturbs_link(what.what) && what.who.empty()) return broker_names(story_);
  auto victims = what.who;
  std::erase_if(victims, [&](const auto& name) { return broker_name_of(story_, name).empty(); });
  if (!disturbs_link(what.what) || victims.empty()) return victims;
  const auto broker = broker_name_of(story_, victims.front());
  if (victims.size() == 1) {
    const auto& other = what.who[what.who.front() == victims.front() ? 1 : 0];
    if (std::ranges::count(controllers_of(story_), other) == 0) victims.clear();
    return victims;
  }
  const auto known = faulty_.find(broker);
  return {known != faulty_.end() && known->second == victims.back() ? victims.back()
                                                                    : victims.front()};
}

std::string single_fault_rule::objection(const step& what, const std::string& victim) {
  const auto broker = broker_name_of(story_, victim);
  if (faulty_.contains(broker) && has_recovered(broker)) faulty_.erase(broker);
  const auto known = faulty_.find(broker);
  if (known != faulty_.end() && known->second != (what.who.empty() ? whole_network : victim))
    return known->second + " has not recovered from its fault";
  for (const auto* replica : members_of(story_, broker)) {
    const auto& name = replica->name;
    if (name == victim && !what.who.empty()) continue;
    if (!cluster_.runs(name) && !is_maintenance(what.what)) return name + " is stopped";
    // The fault of one replica can push the others out of the in-sync set.
    if (cluster_.runs(name) && known == faulty_.end() && what.what != deed::stop
        && !story_.pause_max && !is_in_sync(name))
      return name + " is not in sync";
  }
  return {};
}

void single_fault_rule::note(const step& what, const std::string& victim) {
  if (what.what == deed::stop || (story_.pause_max && !changes_store(what.what))) return;
  const auto broker = broker_name_of(story_, victim);
  faulty_[broker] = what.who.empty() ? whole_network : victim;
  if (is_lasting(what)) lasting_.emplace(broker, what);
  if (changes_store(what.what))
    required_ends_[victim] = contents_of(cluster_, story_, replicas_of(story_, victim)).end;
  if (what.what == deed::damage_disk && cluster_.runs(victim)) awaits_damage_.insert(victim);
}

void single_fault_rule::end_faults(const step& what) {
  std::erase_if(lasting_, [&](const auto& one) { return ends(what, one.second); });
}

bool single_fault_rule::has_recovered(const std::string& broker) {
  const auto replicas = replicas_of(story_, broker);
  const auto works = [&](const std::string& name) {
    return cluster_.runs(name) && !cluster_.is_frozen(name) && is_in_sync(name)
           && !awaits_damage_.contains(name);
  };
  if (lasting_.contains(broker) || !std::ranges::all_of(replicas, works)) return false;
  for (const auto& name : replicas) {
    const auto required = required_ends_.find(name);
    if (required == required_ends_.end()) continue;
    // The in-sync set still lists it with its former disk, until a master has had it recorded anew.
    constexpr std::chrono::milliseconds recording{50};
    const auto since = rejoined_.find(name);
    if (since == rejoined_.end() || cluster_.system.now() < since->second + recording) return false;
    auto all = contents_of(cluster_, story_, replicas);
    std::erase_if(all.records,
                  [&](const auto& one) { return std::get<0>(one.first) >= required->second; });
    const auto own = contents_of(cluster_, story_, {name});
    if (own.end < std::min(all.end, required->second) || !missing_records(all, own).empty())
      return false;
    required_ends_.erase(required);
  }
  return true;
}

/// With controllers, the ids of replicas start at 1.
bool single_fault_rule::is_in_sync(const std::string& replica) const {
  const auto replicas = replicas_of(story_, replica);
  const auto id = 1 + (std::ranges::find(replicas, replica) - replicas.begin());
  const auto known = in_sync_.find(broker_name_of(story_, replica));
  return known != in_sync_.end() && std::ranges::count(known->second, id) > 0;
}

} // namespace cafmq::scenario
