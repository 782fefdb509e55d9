#include "runtime/cli/deployment/rollout_rules.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/site_rules.hpp"
#include "messages/codec/delayed_records.hpp"
#include "runtime/admin/reports/site_report.hpp"

namespace cafmq::program {

namespace {

/// The in-sync set alone would not do: its last slaves stay in it when they stop.
std::vector<const broker_report*> replicas_in_sync(const cluster_report& site,
                                                   const std::string& name) {
  std::vector<std::int64_t> ids;
  for (const auto& [address, status] : site.controllers)
    if (status && status->leader == status->id)
      for (const auto& one : status->reigns)
        if (one.broker.value == name) ids = one.in_sync;
  std::vector<const broker_report*> result;
  for (const auto& one : site.brokers) {
    if (one.broker.name.value != name || !one.status) continue;
    const auto& how = one.status->replication;
    if (std::ranges::count(ids, how.member) > 0
        && (how.duty == broker_duty::leading
            || (how.duty == broker_duty::following && how.behind_bytes >= 0)))
      result.push_back(&one);
  }
  return result;
}

/// The ids of the replicas of its name that are in sync; in a standby site, that keep up.
std::vector<std::int64_t> current_replicas(const cluster_report& site, const broker_config& own) {
  std::vector<std::int64_t> ids;
  if (is_standby_site(site)) {
    for (const auto& one : site.sites)
      if (one.site == own.site_name && one.broker.value == own.broker_name
          && examine_learners({one}).empty())
        ids.push_back(one.member);
  } else {
    for (const auto* one : replicas_in_sync(site, own.broker_name))
      ids.push_back(one->status->replication.member);
  }
  return ids;
}

/// A learner without a site of its own, or a broker without controllers, is in no in-sync set.
bool has_quorum_role(const settings& node) {
  return node.has("broker") && !node.broker.controller_addr.empty()
         && (!node.broker.async_learner || node.broker.has_other_site());
}

/// The controllers of a standby site elect nobody, so they only have to run.
bool is_working(const cluster_report& site, const controller_report& one) {
  return one.status && (one.status->leader != 0 || is_standby_site(site));
}

bool is_serving(const cluster_report& site, const name_server_view& one) {
  using state = name_server_view::state;
  return one.is == (is_standby_site(site) ? state::standby : state::ready);
}

bool is_on(const std::string& host, const std::string& address) {
  return address.starts_with(host + ":");
}

} // namespace

std::string obstacle_to_stop(const cluster_report& site, const std::string& host,
                             const settings& node) {
  const auto serves_instead = [&](const auto& one) {
    return !is_on(host, one.address) && is_serving(site, one);
  };
  if (node.has("namesrv") && std::ranges::none_of(name_servers_of(site), serves_instead))
    return "no other name server is ready";
  const auto votes = [&](const auto& one) {
    return !is_on(host, one.address) && is_working(site, one);
  };
  if (node.has("controller")
      && 2 * std::ranges::count_if(site.controllers, votes) <= std::ssize(site.controllers))
    return "the controllers have no majority without it";
  if (!has_quorum_role(node)) return {};
  const auto& own = node.broker;
  replication_config in_force = own;
  std::size_t replicas = 0;
  for (const auto* one : replicas_in_sync(site, own.broker_name)) {
    if (!is_master(*one)) continue;
    if (one->status) replicas = one->status->replication.copies.size() + 1;
    if (const auto& live = site.settings_of(one->broker);
        setting_in(live, "broker.minInSyncReplicas"))
      in_force = replication_in(live);
  }
  const std::int64_t needed = in_force.replicas_min(replicas);
  auto others = current_replicas(site, own);
  std::erase(others, own.broker_id);
  if (std::ssize(others) >= needed) return {};
  return own.broker_name + " needs " + std::to_string(needed) + " other replicas in sync, and has "
         + std::to_string(others.size());
}

std::string obstacle_to_serve(const cluster_report& site, const std::string& host,
                              const settings& node) {
  for (const auto& one : name_servers_of(site))
    if (node.has("namesrv") && is_on(host, one.address) && !is_serving(site, one))
      return one.problem.empty() ? "the brokers have not registered" : one.problem;
  for (const auto& one : site.controllers)
    if (node.has("namesrv") && is_on(host, one.address) && !is_working(site, one))
      return "its controller knows no leader";
  if (has_quorum_role(node)
      && std::ranges::count(current_replicas(site, node.broker), node.broker.broker_id) == 0)
    return "the replica is not in sync";
  return {};
}

bool is_standby_site(const cluster_report& site) {
  return std::ranges::any_of(site.name_servers,
                             [](const auto& one) { return is_standby(one.site.replicas); });
}

const broker_report* replica_in(const cluster_report& site, const broker_config& replica) {
  for (const auto& one : site.brokers)
    if (one.status && one.broker.name.value == replica.broker_name
        && one.status->replication.member == replica.broker_id)
      return &one;
  return nullptr;
}

const broker_report* successor_of(const cluster_report& site, const broker_config& master) {
  auto slaves = replicas_in_sync(site, master.broker_name);
  std::erase(slaves, replica_in(site, master));
  if (slaves.empty()) return nullptr;
  return std::ranges::max(slaves, {}, [](const auto* one) { return one->status->started_at; });
}

} // namespace cafmq::program
