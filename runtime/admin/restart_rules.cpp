#include "runtime/admin/restart_rules.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/site_rules.hpp"
#include "messages/codec/delayed_records.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/reports/site_report.hpp"

namespace cafmq::administration {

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

bool has_port(const std::string& address, std::uint16_t port) {
  return address.ends_with(":" + std::to_string(port));
}

/// Whether the name server or controller at `address` is part of the node.
bool is_part_of(const std::string& host, const settings& node, const std::string& address) {
  if (!node.has("namesrv") && !node.has("controller")) return false;
  if (!host.empty()) return address.starts_with(host + ":");
  return (node.has("namesrv") && has_port(address, node.name_server.listen_port))
         || (node.has("controller") && has_port(address, node.controller.listen_port));
}

std::size_t listed_brokers(const cluster_report& site, const std::string& name_server) {
  const auto found =
    std::ranges::find(site.name_servers, name_server, &name_server_report::address);
  return found != site.name_servers.end() && found->cluster ? brokers_of(*found->cluster).size()
                                                            : 0;
}

std::ptrdiff_t working_controllers(const cluster_report& site) {
  return std::ranges::count_if(site.controllers,
                               [&](const auto& one) { return is_working(site, one); });
}

bool is_caught_up(const cluster_report& site, const broker_report& replica, const settings& node) {
  const auto& how = replica.status->replication;
  if (how.duty == broker_duty::leading) return true;
  if (how.duty != broker_duty::following || how.behind_bytes != 0) return false;
  return !has_quorum_role(node)
         || std::ranges::count(current_replicas(site, node.broker), how.member) > 0;
}

} // namespace

std::string obstacle_to_stop(const cluster_report& site, const std::string& host,
                             const settings& node) {
  const auto serves_instead = [&](const auto& one) {
    return !is_part_of(host, node, one.address) && is_serving(site, one);
  };
  if (node.has("namesrv") && std::ranges::none_of(name_servers_of(site), serves_instead))
    return "no other name server is ready";
  const auto votes = [&](const auto& one) {
    return !is_part_of(host, node, one.address) && is_working(site, one);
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
    if (is_part_of(host, node, one.address) && !is_serving(site, one))
      return one.problem.empty() ? "the brokers have not registered" : one.problem;
  for (const auto& one : site.controllers)
    if (is_part_of(host, node, one.address) && !is_working(site, one))
      return "its controller knows no leader";
  if (has_quorum_role(node)
      && std::ranges::count(current_replicas(site, node.broker), node.broker.broker_id) == 0)
    return "the replica is not in sync";
  return {};
}

std::string obstacle_to_recover(const cluster_report& before, const cluster_report& site,
                                const std::string& host, const settings& node) {
  // A mere broker may have been given fewer name servers.
  if (node.has("namesrv") || !node.has("broker"))
    for (const auto& one : before.name_servers)
      if (listed_brokers(site, one.address) < listed_brokers(before, one.address))
        return "not all brokers have registered again with " + one.address;
  if (!node.has("broker"))
    return working_controllers(site) < working_controllers(before)
             ? "not all controllers know their leader again"
             : "";
  const auto* own = replica_in(site, host, node.broker);
  if (own == nullptr) return "the broker has not registered";
  return is_caught_up(site, *own, node) ? "" : "the replica is not in sync";
}

bool is_standby_site(const cluster_report& site) {
  return std::ranges::any_of(site.name_servers,
                             [](const auto& one) { return is_standby(one.site.replicas); });
}

const broker_report* replica_in(const cluster_report& site, const std::string& host,
                                const broker_config& replica) {
  for (const auto& one : site.brokers)
    if (one.status && one.broker.name.value == replica.broker_name
        && (host.empty() ? has_port(one.broker.address, replica.listen_port)
                         : one.status->replication.member == replica.broker_id))
      return &one;
  return nullptr;
}

const broker_report* successor_of(const cluster_report& site, const broker_report& master) {
  auto slaves = replicas_in_sync(site, master.broker.name.value);
  std::erase(slaves, &master);
  if (slaves.empty()) return nullptr;
  return std::ranges::max(slaves, {}, [](const auto* one) { return one->status->started_at; });
}

} // namespace cafmq::administration
