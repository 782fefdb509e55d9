#include "runtime/admin/reports/cluster_report.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/site_move.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/health_requests.hpp"
#include "runtime/admin/replication_questions.hpp"
#include "runtime/admin/reports/site_report.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq {

namespace {

/// A member of a broker name as the drawing shows it.
struct drawn_member {
  bool is_master = false;
  std::int64_t id = 0;
  std::string address;
  std::string state;

  auto order() const { return std::tuple{!is_master, id, address}; }
};

/// The leader; without one, the follower that knows most. Null: none responds.
const controller_status* best_controller(const cluster_report& report) {
  const auto rank = [](const controller_report& one) {
    std::int64_t revisions = 0;
    if (!one.status) return std::tuple{false, false, revisions};
    for (const auto& current : one.status->reigns)
      revisions += current.revision;
    return std::tuple{true, one.status->leader == one.status->id, revisions};
  };
  const auto best = std::ranges::max_element(report.controllers, {}, rank);
  return best == report.controllers.end() || !best->status ? nullptr : &*best->status;
}

std::span<const reign> reigns_of(const cluster_report& report) {
  const auto* controller = best_controller(report);
  return controller == nullptr ? std::span<const reign>{} : controller->reigns;
}

const reign* reign_of(const cluster_report& report, const broker_name& name) {
  const auto reigns = reigns_of(report);
  const auto found = std::ranges::find(reigns, name, &reign::broker);
  return found == reigns.end() ? nullptr : &*found;
}

/// Only a leader knows which of them run.
std::vector<known_replica> recorded_replicas(const broker_name& name,
                                             const cluster_report& report) {
  for (const auto& one : report.replicas)
    if (one.reign.broker == name) return one.replicas;
  std::vector<known_replica> result;
  if (const auto* controller = best_controller(report))
    for (const auto& one : controller->replicas)
      if (one.broker == name) result.push_back({one.id, one.address});
  return result;
}

/// Of a replica that does not say it, from the controllers or from its master.
std::int64_t id_at(const std::string& address, const broker_name& name, std::int64_t registered,
                   const cluster_report& report) {
  if (registered != 0) return registered;
  if (const auto* current = reign_of(report, name);
      current != nullptr && current->address == address)
    return current->master;
  for (const auto& one : recorded_replicas(name, report))
    if (one.address == address) return one.id;
  for (const auto& [broker, status] : report.brokers)
    if (status)
      for (const auto& copy : status->replication.copies)
        if (copy.address == address) return copy.member;
  return 0;
}

/// The replicas of that name of which the name server or a master says anything.
std::set<std::int64_t> reported_ids(const broker_name& name, const cluster_report& report) {
  std::set<std::int64_t> result;
  for (const auto& one : report.brokers) {
    if (one.broker.name != name) continue;
    result.insert(replica_id(one, report));
    if (one.status)
      for (const auto& copy : one.status->replication.copies)
        result.insert(copy.member);
  }
  for (const auto& one : report.missing)
    if (one.broker == name) result.insert(replica_id(one, report));
  return result;
}

/// A name server that is cut off, or has just started, knows less than the others.
const cluster_info* best_informed(const std::vector<name_server_report>& all) {
  const auto rank = [](const name_server_report& one) {
    std::int64_t epochs = 0, replicas = 0;
    if (one.cluster)
      for (const auto& route : one.cluster->brokers) {
        epochs += route.epoch;
        replicas += std::ssize(route.addresses);
      }
    return std::tuple{static_cast<bool>(one.cluster), one.status.obstacle.empty(), epochs, replicas,
                      one.cluster && !one.cluster->missing.empty()};
  };
  const auto best = std::ranges::max_element(all, {}, rank);
  return best == all.end() || !best->cluster ? nullptr : &*best->cluster;
}

/// Whether a proxy at this name server finds `master`, which serves.
bool reaches(const name_server_report& server, const broker_report& master) {
  const auto& routes = server.cluster->brokers;
  const auto route = std::ranges::find(routes, master.broker.name, &broker_route::broker);
  return route != routes.end() && route->addresses.contains(0)
         && std::ranges::count(server.status.silent_replicas, route->addresses.at(0)) == 0;
}

name_server_view view_of(const name_server_report& server, const cluster_report& report) {
  using state = name_server_view::state;
  if (!server.cluster) return {server.address, state::down, server.cluster.message()};
  if (is_standby_listing(server.site)) return {server.address, state::standby};
  for (const auto& one : report.brokers)
    if (one.status && one.broker.id == 0 && is_master(one) && !reaches(server, one))
      return {server.address, state::cut_off,
              "the name server cannot reach the master of " + one.broker.name.value + " at "
                + one.broker.address};
  const auto& obstacle = server.status.obstacle;
  return {server.address, obstacle.empty() ? state::ready : state::cut_off, obstacle};
}

std::string distance_text(std::int64_t behind_bytes) {
  if (behind_bytes < 0) return "connecting to its master";
  return behind_bytes == 0 ? "in sync" : readable_bytes(behind_bytes) + " behind";
}

std::string state_of(const broker_report& report, const cluster_report& cluster) {
  const auto* current = reign_of(cluster, report.broker.name);
  if (!report.status) return "not responding";
  const auto& how = report.status->replication;
  switch (how.duty) {
    case broker_duty::joining: return "starting";
    case broker_duty::leading:
      if (!report.status->store.accepts_messages) return "not accepting messages";
      if (auto why = refusal_of(report, cluster); !why.empty()) return why;
      return "accepting messages";
    case broker_duty::pausing: return "switching over to a slave";
    case broker_duty::acting: return "acting master: serves consumers only";
    case broker_duty::following: break;
  }
  const bool can_lead =
    current == nullptr || std::ranges::find(current->in_sync, how.member) != current->in_sync.end();
  if (can_lead) return distance_text(how.behind_bytes);
  return (how.behind_bytes == 0 ? "not in the in-sync set" : distance_text(how.behind_bytes))
         + ", cannot become the master yet";
}

using members_by_name = std::map<broker_name, std::vector<drawn_member>>;

/// Slaves that only their master remembers: no name server knows them any more.
void add_forgotten_slaves(const broker_report& master, std::vector<drawn_member>& to) {
  for (const auto& copy : master.status->replication.copies)
    if (std::ranges::find(to, copy.address, &drawn_member::address) == to.end())
      to.push_back(
        {false, copy.member, copy.address, "missing, silent for " + duration_text(copy.silent_ms)});
}

members_by_name members_of(const cluster_report& report, wall_time_ms now) {
  members_by_name names;
  for (const auto& one : report.brokers)
    names[one.broker.name].push_back(
      {is_master(one), replica_id(one, report), one.broker.address, state_of(one, report)});
  for (const auto& one : stopped_replicas_of(report))
    names[one.broker].push_back({one.is_master, one.id, one.address, state_text(one)});
  for (const auto& one : report.missing)
    names[one.broker].push_back({one.broker_id == 0, replica_id(one, report), one.address,
                                 "missing " + since_text(one.missing_ms, now)});
  for (const auto& one : report.brokers)
    if (one.status) add_forgotten_slaves(one, names[one.broker.name]);
  for (auto& [name, members] : names)
    std::ranges::sort(members, {}, &drawn_member::order);
  return names;
}

/// Rows whose cells stand below each other, all to the left.
std::string aligned(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], display_width(row[i]));
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i)
      line += row[i] + std::string(widths[i] - display_width(row[i]) + 2, ' ');
    text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

const char* branch(bool is_last) { return is_last ? "└─ " : "├─ "; }

void draw_controllers(const cluster_report& report, std::vector<std::vector<std::string>>& rows) {
  for (const auto& [address, status] : report.controllers) {
    const bool is_first = &address == &report.controllers.front().address;
    const bool leads = status && status->leader == status->id;
    rows.push_back({is_first ? "controllers" : "",
                    "controller" + (status ? " " + std::to_string(status->id) : ""), address,
                    !status ? "not responding"
                    : leads ? "leader"
                            : "follower"});
  }
}

} // namespace

result<cluster_report> look_at(admin& cluster, const std::vector<std::string>& controllers) {
  return result_of([&] { return report_of_cluster(requests_of(cluster), controllers); });
}

cluster_report report_of_cluster(const cluster_questions& cluster,
                                 const std::vector<std::string>& known_controllers) {
  cluster_report report;
  cluster.info(); // it waits for a name server that has just started
  report.name_servers = administration::name_servers(cluster);
  std::vector<site_listing> listings;
  listings.reserve(report.name_servers.size());
  for (const auto& one : report.name_servers)
    listings.push_back(one.site);
  report.sites = merged(listings);
  const auto* known = best_informed(report.name_servers);
  if (known == nullptr) refuse(errc::no_name_server, "no name server responds");
  const auto brokers = brokers_of(*known);
  report.missing = known->missing;
  report.asked = cluster.wall_now();
  auto answers = cluster.ask_all<broker_status>(brokers, get_broker_status{});
  report.answered = cluster.wall_now();
  std::set<std::string> controllers;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i]) {
      report.brokers.push_back({brokers[i], failure_of(answers[i].error())});
      continue;
    }
    controllers.insert(answers[i]->controllers.begin(), answers[i]->controllers.end());
    report.brokers.push_back({brokers[i], std::move(*answers[i])});
  }
  for (auto& one : report.brokers) {
    if (!one.status) continue;
    if (auto found = cluster.try_broker<store_findings>(one.broker, get_store_findings{}))
      report.findings[one.broker.address] = std::move(found->findings);
    try {
      auto found = cluster.ask_broker<broker_settings>(one.broker, get_settings{});
      report.settings[one.broker.address] = std::move(found);
    } catch (const refused& end) {
      if (end.why.code == errc::request_timeout) one.status = end.why;
    }
  }
  if (controllers.empty()) controllers.insert(known_controllers.begin(), known_controllers.end());
  report.controllers =
    administration::controllers(cluster, {controllers.begin(), controllers.end()});
  for (const auto& [address, status] : report.controllers)
    if (status && status->leader == status->id)
      if (auto recorded = administration::replicas_at(cluster, address))
        report.replicas = std::move(recorded->brokers);
  return report;
}

std::vector<name_server_view> name_servers_of(const cluster_report& report) {
  using state = name_server_view::state;
  std::vector<name_server_view> result;
  result.reserve(report.name_servers.size());
  for (const auto& one : report.name_servers)
    result.push_back(view_of(one, report));
  for (const auto& server : report.name_servers)
    for (const auto& [address, responds, obstacle] : server.status.peers) {
      if (std::ranges::count(result, address, &name_server_view::address) > 0) continue;
      if (responds && is_standby(server.site.replicas))
        result.push_back({address, state::standby});
      else if (responds)
        result.push_back({address, obstacle.empty() ? state::ready : state::cut_off, obstacle});
      else if (server.status.obstacle.empty())
        result.push_back({address, state::down, server.address + " cannot reach it"});
    }
  return result;
}

std::vector<stopped_replica> stopped_replicas_of(const cluster_report& report) {
  std::vector<stopped_replica> result;
  const auto* controller = best_controller(report);
  const bool has_leader = controller != nullptr && controller->leader == controller->id;
  for (const auto& current : reigns_of(report)) {
    if (current.epoch == 0) continue;
    std::map<std::int64_t, std::string> known{{current.master, current.address}};
    for (const auto& one : recorded_replicas(current.broker, report))
      if (!one.is_running) known.try_emplace(one.id, one.address);
    for (const auto id : current.in_sync)
      known.try_emplace(id);
    auto reported = reported_ids(current.broker, report);
    for (const auto& one : recorded_replicas(current.broker, report))
      if (one.is_running) reported.insert(one.id); // it is starting
    for (const auto& [id, address] : known)
      if (!reported.contains(id))
        result.push_back({current.broker, id, address, id == current.master, has_leader});
  }
  return result;
}

std::string state_text(const stopped_replica& replica) {
  return replica.is_certain ? "stopped" : "not registered; its state is unknown";
}

std::int64_t replica_id(const broker_report& one, const cluster_report& report) {
  return one.status ? one.status->replication.member
                    : id_at(one.broker.address, one.broker.name, one.broker.id, report);
}

std::int64_t replica_id(const missing_broker& one, const cluster_report& report) {
  return id_at(one.address, one.broker, one.broker_id, report);
}

bool is_master(const broker_report& report) {
  if (!report.status) return report.broker.id == 0;
  const auto duty = report.status->replication.duty;
  if (duty == broker_duty::joining)
    return report.broker.id == 0 && report.status->controllers.empty();
  return duty == broker_duty::leading || duty == broker_duty::pausing;
}

bool has_copies(const cluster_report& report) {
  std::set<broker_name> seen;
  const auto is_second = [&](const broker_name& name) { return !seen.insert(name).second; };
  return std::ranges::any_of(report.brokers,
                             [&](const broker_report& one) {
                               return one.broker.id != 0 || is_second(one.broker.name)
                                      || (one.status
                                          && (!one.status->controllers.empty()
                                              || !one.status->replication.copies.empty()));
                             })
         || std::ranges::any_of(report.missing, [&](const missing_broker& one) {
              return one.broker_id != 0 || is_second(one.broker);
            });
}

const broker_settings& cluster_report::settings_of(const broker_info& broker) const {
  static const broker_settings unknown;
  const auto found = settings.find(broker.address);
  return found == settings.end() ? unknown : found->second;
}

std::string refusal_of(const broker_report& one, const cluster_report& report) {
  const auto& settings = report.settings_of(one.broker);
  if (!one.status->store.accepts_messages) return one.status->store.refusal;
  if (const auto target = drain_target_in(settings); !target.empty())
    return "draining into " + target;
  return is_permitted_by(settings, permission::write) ? "" : "closed by brokerPermission";
}

std::string replication_drawing(const cluster_report& report, wall_time_ms now) {
  if (!has_copies(report)) return {};
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, members] : members_of(report, now)) {
    if (!members.front().is_master)
      rows.push_back({name.value, "no master", "", "not accepting messages"});
    for (const auto& member : members) {
      const bool is_last = &member == &members.back();
      const auto id = std::to_string(member.id);
      if (member.is_master)
        rows.push_back({&member == &members.front() ? name.value : "", "master " + id,
                        member.address, member.state, ""});
      else
        rows.push_back({"", branch(is_last) + ("slave " + id), member.address, member.state});
    }
  }
  draw_controllers(report, rows);
  return aligned(rows);
}

std::string site_drawing(const cluster_report& report) {
  return report.sites.empty() ? "" : aligned(site_rows(report.sites)) + "\n";
}

std::string name_server_drawing(const cluster_report& report) {
  constexpr const char* states[] = {"ready", "cut off", "not responding", "standby"};
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : name_servers_of(report))
    rows.push_back(
      {rows.empty() ? "name servers" : "", one.address, states[static_cast<std::size_t>(one.is)]});
  return aligned(rows);
}

std::string way_back_of(const missing_broker& broker, const cluster_report& report) {
  const auto who =
    has_copies(report)
      ? (broker.broker_id == 0 ? "" : "slave " + std::to_string(broker.broker_id) + " of ")
          + broker.broker.value + " at " + broker.address
      : broker.broker.value;
  return "Start " + who + " again. If it will not come back: cafmq cluster forget "
         + broker.broker.value;
}

} // namespace cafmq
