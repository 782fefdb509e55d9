#include "runtime/admin/operation_requests.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"
#include "config/broker_addresses.hpp"
#include "config/cluster_changes.hpp"

namespace cafmq::administration {

namespace {

/// For each replica by its address: the assignment that records a change for the whole cluster.
std::map<std::string, std::string> cluster_records(const cluster_questions& cluster,
                                                   const change_settings& wanted,
                                                   const changed_replicas& chosen) {
  auto time = cluster.wall_now();
  if (cafmq::changes_in(wanted, time).empty()) return {};
  std::map<std::string, cluster_changes> known;
  for (const auto& one : chosen.replicas) {
    const auto shown = cluster.try_broker<broker_settings>(one.broker, get_settings{});
    if (!shown && code_of(shown.error()) != errc::no_permission) refuse(one.broker, shown.error());
    if (const auto text = shown ? setting_in(*shown, cluster_settings_key) : std::nullopt)
      time = time_after(known[one.broker.address] = read_cluster_changes(*text), time);
  }
  std::map<std::string, std::string> records;
  for (auto& [address, changes] : known) {
    merge_cluster_changes(changes, cafmq::changes_in(wanted, time));
    records[address] = cluster_settings_assignment(changes);
  }
  return records;
}

} // namespace

changed_replicas change_settings_on(const cluster_questions& cluster, const change_settings& wanted,
                                    const broker_choice& where, const std::string& address) {
  const auto known = cluster.info();
  const auto is_wanted = [&](const cluster_name& in, const broker_name& name,
                             const std::string& at) {
    return is_chosen(where, in, name) && (address.empty() || at == address);
  };
  changed_replicas result;
  for (const auto& one : brokers_of(known))
    if (is_wanted(one.cluster, one.name, one.address)) result.replicas.push_back({one, {}});
  for (const auto& one : known.missing)
    if (is_wanted(one.cluster, one.broker, one.address)) result.missing.push_back(one);
  for (const auto& one : known.stopped_slaves) // not those of a retired broker
    if (is_wanted(one.cluster, one.broker, one.address)
        && std::ranges::count(known.brokers, one.broker, &broker_route::broker) > 0)
      result.missing.push_back(one);
  if (result.replicas.empty())
    refuse(errc::broker_not_exist,
           "no such broker is running; cafmq cluster show lists the brokers");
  auto trial = wanted;
  trial.only_checks = true;
  for (auto& one : result.replicas)
    one.changes = cluster.ask_broker<settings_changed>(one.broker, trial).changes;
  const auto gets_address = [](const auto& one) {
    return std::ranges::count(one.changes, advertised_host_key, &setting_change::key) > 0;
  };
  if (!wanted.assignments.empty() && result.replicas.size() > 1
      && std::ranges::any_of(result.replicas, gets_address))
    refuse(errc::invalid_parameter, "each replica has its own advertisedHost; name one with --at");
  if (wanted.only_checks) return result;
  std::map<std::string, std::string> records;
  if (where.broker.empty() && address.empty()) records = cluster_records(cluster, wanted, result);
  std::string done_on;
  std::optional<failure> failed; // the others still get the change, which may be what cures them
  for (auto& one : result.replicas)
    try {
      auto request = wanted;
      const auto record = records.find(one.broker.address);
      if (record != records.end()) request.assignments.push_back(record->second);
      auto made = cluster.ask_broker<settings_changed>(one.broker, request).changes;
      if (record != records.end())
        std::erase_if(made, [](const auto& each) { return each.key == cluster_settings_key; });
      // Since the trial, a slave may have received the change through its master's log.
      if (!made.empty()) one.changes = std::move(made);
      done_on += (done_on.empty() ? "" : ", ") + one.broker.address;
    } catch (const refused& end) {
      if (failed)
        failed->sentence += "; " + end.why.sentence;
      else
        failed = end.why;
    }
  if (!failed) return result;
  if (!done_on.empty())
    failed->sentence += "; the change is confirmed at " + done_on + " only, so repeat it";
  refuse(failed->code, failed->sentence);
}

} // namespace cafmq::administration
