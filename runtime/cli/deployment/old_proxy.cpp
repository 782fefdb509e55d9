#include "runtime/cli/deployment/old_proxy.hpp"

#include <algorithm>
#include <thread>

#include "actors/rules/proxy_drain_request.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/cli/deployment/rollout_rules.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::program {

namespace {

/// Pulls stay on a client's old connection for up to this long, and it would not notice their loss.
constexpr std::chrono::seconds old_proxy_quiet_time{20};
constexpr std::chrono::seconds old_proxy_poll_interval{1};
static_assert(old_proxy_poll_interval < proxy_drain_lease);

bool can_drain_proxies(admin& cluster, const broker_report& replica) {
  const auto response = cluster.access(replica.broker, {drain_proxy_code}); // it names no proxy
  return response && response->code == 0;
}

/// `master`, or the slave that has taken over from it. Null: no upgraded replica can.
const broker_report* upgraded_master(admin& cluster, const cluster_report& site,
                                     const broker_report& master) {
  if (can_drain_proxies(cluster, master)) return &master;
  broker_config own;
  own.broker_name = master.broker.name.value;
  own.broker_id = master.status->replication.member;
  const auto* next = successor_of(site, own);
  if (next == nullptr || !can_drain_proxies(cluster, *next)) return nullptr;
  const auto moved = cluster.switch_over(master.broker.name, next->status->replication.member);
  say(moved ? own.broker_name + " has a new master at " + next->broker.address : moved.sentence());
  return moved ? next : nullptr;
}

void warn_of_open_sends(const std::string& why) {
  say("open sends to a chosen queue can fail when the proxy stops: " + why);
}

} // namespace

std::string find_old_proxy(const client& link, const std::string& address) {
  const visit here;
  const cluster_questions cluster{link.core()};
  const auto server =
    cluster.ask<name_server_link>(cluster.core().connector(), connect_name_server{address});
  // This capability came in the same release as the drain.
  if (!server || cluster.may_send(*server, capability::address_mapping)) return {};
  return to_string(server->handle.node());
}

void drain_old_proxy(const client& link, const std::string& node_id, std::chrono::seconds limit) {
  admin cluster{link};
  const auto site = look_at(cluster);
  if (!site) return warn_of_open_sends(site.sentence());
  std::vector<broker_info> masters;
  for (const auto& one : site->brokers) {
    if (!one.status || !is_master(one)) continue;
    if (const auto* master = upgraded_master(cluster, *site, one))
      masters.push_back(master->broker);
    else
      warn_of_open_sends(one.broker.name.value + " has no upgraded master");
  }
  if (masters.empty()) return;
  say("draining this machine's proxy through the masters");
  const auto may_have_senders = [&](const broker_info& master) {
    const auto response = cluster.access(master, {drain_proxy_code, {}, node_id});
    if (response && response->remark != proxy_has_senders) return false;
    say(response ? "waiting until its producers have moved to other proxies" : response.sentence());
    return true;
  };
  using clock = std::chrono::steady_clock;
  const auto begin = clock::now();
  for (auto last_send = begin;; std::this_thread::sleep_for(old_proxy_poll_interval)) {
    if (std::ranges::count_if(masters, may_have_senders) > 0) last_send = clock::now();
    if (last_send - begin > limit) return warn_of_open_sends("not all producers have left it");
    if (clock::now() - last_send >= old_proxy_quiet_time) return;
  }
}

} // namespace cafmq::program
