#include "config/replication_check.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <string_view>

#include "config/config_check.hpp"

namespace cafmq {

namespace {

std::string counted_controllers(std::size_t count) {
  return count == 1 ? "one controller" : std::to_string(count) + " controllers";
}

/// With controllers nobody is a slave by configuration, and nobody has the master's id.
void check_member(const broker_config& broker, fault_list& faults) {
  if (broker.broker_id == 0)
    faults.add("broker.brokerId", "is 0, but with controllerAddr each replica of "
                                    + broker.broker_name
                                    + " needs its own id from 1 up, regardless of its role");
  if (broker.broker_role == broker_role_type::slave)
    faults.add("broker.brokerRole", "is SLAVE, but with controllerAddr the controllers assign the "
                                    "roles; write SYNC_MASTER or ASYNC_MASTER for all replicas");
}

void check_id(const broker_config& broker, fault_list& faults) {
  const bool is_slave = broker.broker_role == broker_role_type::slave;
  if (is_slave && broker.broker_id == 0)
    faults.add("broker.brokerId", "is 0, which is the master's, but broker.brokerRole is SLAVE; "
                                  "give each slave its own id from 1 up");
  if (!is_slave && broker.broker_id != 0)
    faults.add("broker.brokerRole", "must be SLAVE, because broker.brokerId is "
                                      + std::to_string(broker.broker_id)
                                      + "; only 0 is a master without controllerAddr");
}

void check_site(const broker_config& broker, fault_list& faults) {
  if (broker.async_learner && broker.broker_id == 0 && broker.controller_addr.empty())
    faults.add("broker.brokerId", "is 0, which is the master's; give a learner its own id");
  if (!broker.has_other_site()) {
    if (!broker.site_name.empty())
      faults.add("broker.otherSiteNamesrvAddr", "is empty, but broker.siteName is set");
    return;
  }
  const auto is_plain = [](unsigned char one) { return std::isalnum(one) != 0 || one == '-'; };
  if (broker.site_name.empty() || !std::ranges::all_of(broker.site_name, is_plain))
    faults.add("broker.siteName", "must name this site with letters, digits and '-', because "
                                  "broker.otherSiteNamesrvAddr is set");
  if (broker.controller_addr.empty())
    faults.add("broker.controllerAddr",
               "is empty, but each of two sites needs its own controllers");
  for (const auto& address : broker.other_site_namesrv_addr)
    if (std::ranges::count(broker.namesrv_addr, address) > 0)
      faults.add("broker.otherSiteNamesrvAddr",
                 "names " + address + ", and so does broker.namesrvAddr; each site needs its own");
}

/// A copied file whose id was not changed would make two controllers vote as one.
void check_own_place(const controller_config& controller, fault_list& faults) {
  const auto& peers = controller.controller_peers;
  const auto own = static_cast<std::size_t>(controller.controller_id);
  if (own > std::max<std::size_t>(peers.size(), 1)) {
    faults.add("controller.controllerId",
               "is " + std::to_string(own) + ", but controller.controllerPeers names "
                 + (peers.empty() ? "none" : counted_controllers(peers.size())));
    return;
  }
  if (peers.empty() || controller.listen_port == 0) return;
  const std::string_view address = peers[own - 1];
  const auto port = std::to_string(controller.listen_port);
  if (is_address(address) && address.substr(address.rfind(':') + 1) != port)
    faults.add("controller.controllerId",
               "is " + std::to_string(own) + ", which is " + std::string{address}
                 + " in controller.controllerPeers, but controller.listenPort is " + port);
}

void check_peers(const controller_config& controller, fault_list& faults) {
  const auto& peers = controller.controller_peers;
  std::set<std::string> seen;
  bool has_loopback = false;
  for (const auto& peer : peers) {
    if (!seen.insert(peer).second)
      faults.add("controller.controllerPeers", "names " + peer + " twice");
    has_loopback |= is_loopback(peer.substr(0, peer.rfind(':')));
  }
  if (peers.size() > 1 && has_loopback && !is_loopback(controller.bind_address))
    faults.add("controller.controllerPeers",
               "names this machine by a loopback address, but other machines read the same list; "
               "write the addresses that they can reach");
  if (!peers.empty() && peers.size() % 2 == 0)
    faults.add("controller.controllerPeers",
               "names " + counted_controllers(peers.size())
                 + "; use 1, 3 or 5: a majority must run, so an even number tolerates no more "
                   "failures than one fewer");
}

} // namespace

void check_replication(const broker_config& broker, fault_list& faults) {
  if (!broker.controller_addr.empty())
    check_member(broker, faults);
  else if (!broker.async_learner)
    check_id(broker, faults);
  check_site(broker, faults);
  if (broker.min_in_sync_replicas > 1 && broker.role() == broker_role_type::async_master)
    faults.add(
      "broker.minInSyncReplicas",
      "is above 1, but an ASYNC_MASTER waits for no replica; set broker.brokerRole to SYNC_MASTER");
  faults.check_not_above("broker.haSendHeartbeatInterval",
                         broker.ha_send_heartbeat_interval.count(), "broker.haHousekeepingInterval",
                         broker.ha_housekeeping_interval.count());
}

void check_controller(const controller_config& controller, fault_list& faults) {
  if (!controller.joins || std::ssize(controller.controller_peers) >= controller.controller_id) {
    check_own_place(controller, faults);
    check_peers(controller, faults);
  }
  const auto election = controller.election_timeout.count();
  if (2 * controller.heartbeat_interval.count() > election)
    faults.add("controller.heartbeatInterval",
               "is " + std::to_string(controller.heartbeat_interval.count())
                 + ", but must be at most half of controller.electionTimeout ("
                 + std::to_string(election) + "), or else one late heartbeat starts an election");
  if (controller.master_lease.count() < 2 * election)
    faults.add("controller.masterLease",
               "is " + std::to_string(controller.master_lease.count())
                 + ", but must be at least twice controller.electionTimeout ("
                 + std::to_string(election)
                 + "), or else all masters pause whenever the controller leader fails");
}

} // namespace cafmq
