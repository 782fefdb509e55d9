#include "runtime/testing/scenario/cluster/node_settings.hpp"

#include <algorithm>
#include <bit>

#include "config/config_reader.hpp"
#include "config/field_table.hpp"
#include "messages/errors.hpp"
#include "runtime/testing/scenario/step_targets.hpp"

namespace cafmq::scenario {

namespace {

/// Clients have some of the same keys, such as maxMessageSize.
std::string with_section(const std::string& given) {
  return find_field("store", given.substr(0, given.find('='))) ? "store." + given : given;
}

/// A send must fit into one segment, which it does with a production broker's.
std::int64_t segment_bytes_for(const story& of) {
  std::int64_t largest = 0;
  for (const auto& client : of.clients)
    if (const auto* sender = std::get_if<sender_role>(&client.does))
      largest = std::max(largest, std::int64_t{sender->body_bytes} * sender->batch);
  return std::min<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(2 * largest)),
                                store_config{}.mapped_file_size_commit_log);
}

} // namespace

caf::expected<settings> configured(settings defaults, const std::string& name,
                                   const std::vector<std::string>& overrides) {
  auto read = override_settings(std::move(defaults), overrides);
  if (!read.faults.empty())
    return make_error(errc::config_invalid,
                      "the settings of " + name + ": " + to_lines(read.faults));
  return std::move(read.values);
}

caf::expected<settings> node_settings::of(const std::string& node) const {
  const auto own = scenario_.other_settings.find(node);
  auto given = own == scenario_.other_settings.end() ? std::vector<std::string>{} : own->second;
  const auto broker = std::ranges::find(scenario_.brokers, node, &broker_role::name);
  if (broker != scenario_.brokers.end()) return of_broker(*broker, std::move(given));
  settings defaults;
  defaults.sections = {"node"};
  defaults.sections.emplace(
    std::ranges::count(all_name_servers(scenario_), node) > 0 ? "namesrv" : "controller");
  if (defaults.has("controller")) defaults.controller.balance_masters = scenario_.balances_masters;
  // It only lets the scenario begin. Later it could make an empty replica the master.
  if (elects_first_replica_alone() && !wiped_.contains(node))
    defaults.controller.initial_replicas = 1;
  else if (scenario_.controllers > 1 && has_pair_with_quorum())
    defaults.controller.initial_replicas = 2;
  return configured(std::move(defaults), node, given);
}

/// With controllers, ids start at 1 and no replica is configured as a slave.
caf::expected<settings> node_settings::of_broker(const broker_role& broker,
                                                 std::vector<std::string> given) const {
  auto defaults = standalone_settings();
  defaults.broker = defaults_;
  defaults.broker.awaits_other_site = false; // the standby site starts later
  // Their addresses, on which the default depends, are added later.
  if (uses_controllers(broker.name)) defaults.broker.broker_role = broker_role_type::sync_master;
  auto& segment_bytes = defaults.broker.store.mapped_file_size_commit_log;
  segment_bytes = std::max<std::int64_t>(segment_bytes, segment_bytes_for(scenario_));
  if (is_in_standby_site(scenario_, broker.name)) defaults.broker.broker_id = 1; // for the check
  std::ranges::move(settings_of(scenario_, broker), std::back_inserter(given));
  if (const auto changed = changed_.find(broker.name); changed != changed_.end())
    for (const auto& one : changed->second) {
      std::erase_if(
        given, [&](const auto& old) { return old.starts_with(one.substr(0, one.find('=') + 1)); });
      given.push_back(one);
    }
  std::ranges::transform(given, given.begin(), with_section);
  auto values = configured(std::move(defaults), broker.name, given);
  if (!values) return values;
  values->sections = {"node", "broker", "store"};
  auto& config = values->broker;
  config.acl_enable = scenario_.has_users;
  config.broker_name = broker_name_of(broker);
  if (scenario_.balances_masters) // a scenario's addresses do not tell its machines apart
    for (const auto& [machine, nodes] : machines_of(scenario_))
      if (std::ranges::count(nodes, broker.name) > 0) config.machine_name = machine;
  const auto replicas = members_of(scenario_, config.broker_name);
  config.broker_id = std::ranges::find(replicas, &broker) - replicas.begin();
  if (uses_controllers(broker.name))
    ++config.broker_id;
  else if (!broker.slave_of.empty())
    config.broker_role = broker_role_type::slave;
  return values;
}

bool node_settings::elects_first_replica_alone() const {
  const auto is_there = [&](const std::string& node) { return is_there_at_first(scenario_, node); };
  const auto has_slaves = [&](const std::string& broker) {
    return std::ranges::count_if(
             members_of(scenario_, broker),
             [&](const broker_role* one) { return !is_in_standby_site(scenario_, one->name); })
           > 1;
  };
  return !std::ranges::all_of(nodes_of(scenario_), is_there)
         || !std::ranges::all_of(broker_names(scenario_), has_slaves)
         || has_step(scenario_, {deed::join_controllers});
}

bool node_settings::has_pair_with_quorum() const {
  return std::ranges::any_of(broker_names(scenario_), [&](const std::string& broker) {
    auto replicas = members_of(scenario_, broker);
    std::erase_if(replicas,
                  [&](const broker_role* one) { return is_in_standby_site(scenario_, one->name); });
    if (replicas.size() != 2) return false;
    const auto values = of(replicas.front()->name);
    return values && values->broker.replicas_min() > 1;
  });
}

bool node_settings::uses_controllers(const std::string& broker) const {
  const auto joins_later = [&](const step& one) {
    return one.what == deed::join_controllers && std::ranges::count(one.who, broker) > 0;
  };
  return scenario_.controllers > 0
         && (joined_.contains(broker) || std::ranges::none_of(scenario_.steps, joins_later));
}

void node_settings::change(const step& what, const std::string& broker) {
  if (what.what == deed::join_controllers) joined_.insert(broker);
  if (what.what == deed::wipe_disk) wiped_.insert(broker);
  std::ranges::copy(what.settings, std::back_inserter(changed_[broker]));
}

} // namespace cafmq::scenario
