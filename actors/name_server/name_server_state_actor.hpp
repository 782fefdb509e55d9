#pragma once

#include <caf/actor_addr.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/name_server/known_logs.hpp"
#include "actors/name_server/kv_writer_actor.hpp"
#include "actors/name_server/name_server_actor.hpp"
#include "actors/name_server/reach_table.hpp"
#include "actors/name_server/route_subscriptions.hpp"
#include "actors/name_server/route_table.hpp"
#include "actors/name_server/site_table.hpp"
#include "actors/support/site_forwarding.hpp"
#include "messages/broker_lookup.hpp"
#include "messages/client_addresses.hpp"
#include "messages/errors.hpp"
#include "messages/message_carrier.hpp"
#include "messages/name_server_local.hpp"
#include "messages/name_server_start.hpp"

// The inside of the name server actor. name_server_actor.cpp has registrations and routes, and
// readiness_actor.cpp the probes.

namespace cafmq::name_server {

// Reminders to itself.
struct expire_silent {};
struct end_startup {};
struct round_due {};
struct route_queries_due {};

} // namespace cafmq::name_server

CAFMQ_LOCAL_MESSAGE(cafmq::name_server::expire_silent)
CAFMQ_LOCAL_MESSAGE(cafmq::name_server::end_startup)
CAFMQ_LOCAL_MESSAGE(cafmq::name_server::round_due)
CAFMQ_LOCAL_MESSAGE(cafmq::name_server::route_queries_due)

namespace cafmq::name_server {

using inbox = extended_handle<local_name_server_handle, void(expire_silent), void(end_startup),
                              void(round_due), void(route_queries_due)>;

struct readiness_state {
  struct peer_link {
    name_server_handle handle; ///< monitored; null: not connected
    bool takes_reports = false;
    bool is_dialing = false;
    bool has_failed = false; ///< the last dial
    std::string obstacle{};  ///< as it has said last
  };

  reach_table reach;
  connector_handle connector; ///< null: it probes nobody, and is always ready
  std::map<std::string, peer_link> peers;
  std::set<caf::actor_addr> watchers; ///< sessions
  std::set<caf::actor_addr> clients;  ///< subscribers to routes that have asked for the status
  std::string obstacle;               ///< as the watchers know it
};

struct standby_state {
  name_server_site parts;
  standby_record saved;
  kv_writer_handle writer; ///< null until the first change
  name_server_handle link; ///< to the other site; null: not connected
  std::string address;     ///< of `link`
  std::size_t dials = 0;
  bool is_probing = false;
};

struct route_query_state {
  struct held_query {
    get_ordered_route query;
    route_table::time_point deadline;
    caf::typed_response_promise<ordered_route> promise;
  };

  std::map<broker_name, route_table::time_point> master_deadlines; ///< after a master has left
  std::vector<held_query> held;
};

/// Who sent what the machines keep: registrants and subscribers, all monitored.
struct name_server_state {
  static inline const char* name = "name_server";

  route_table routes;
  known_logs logs;
  route_subscriptions subscriptions;
  std::map<broker_key, caf::actor_addr> registrants;
  std::map<caf::actor_addr, mapped_replica> advertised; ///< by sender
  std::map<caf::actor_addr, route_subscriptions::subscriber> tickets;
  std::map<route_subscriptions::subscriber, route_listener_handle> subscribers;
  route_subscriptions::subscriber next_ticket = 1;
  bool follows_order_config = false;
  kv_storage kv;
  kv_writer_handle kv_writer; ///< null until the first change
  bool is_starting = true;
  std::vector<caf::typed_response_promise<await_registrations>> awaiting_registrations;
  readiness_state readiness;
  site_table sites;
  standby_state standby;
  route_query_state queries;
  link_closer close_links; ///< may be null
};

using pointer = inbox::stateful_pointer<name_server_state>;

// client_addresses_actor.cpp
cluster_info list_cluster(pointer self);
client_addresses list_client_addresses(pointer self, const get_client_addresses& request);

// cluster_record_actor.cpp
void restore_cluster_record(pointer self);
/// Writes only what has changed.
void save_cluster_record(pointer self);
/// Of `name_server_site::record`. Pre: that can be saved.
void change_record(pointer self, const change_kv_config& change, void (*warn)(const caf::error&));

// route_queries_actor.cpp
/// The route for native clients, which has no field for the order configuration.
std::optional<topic_route> native_route(const name_server_state& state, const topic_name& topic);
caf::error unserved(pointer self, const topic_name& topic);
caf::result<ordered_route> take_route_query(pointer self, const get_ordered_route& query);
/// The master has left, and another replica may be about to register in its place.
void expect_master(pointer self, const broker_name& broker);
void answer_held_queries(pointer self);

// standby_actor.cpp
void begin_site(pointer self, const name_server_config& config, name_server_site parts);
/// Saves the site's role, and looks for the active site if no learner does.
void review_site(pointer self);
void update_forwarding(pointer self);
/// No broker registers in the standby site, so a learner checks users there.
caf::result<responsible_brokers> or_learner(pointer self, responsible_brokers registered);

/// Probes the replicas, reports to the other name servers, and schedules the next round.
void run_round(pointer self);
reach_reported take_report(pointer self, report_reach report);
/// A subscriber to routes that asks is also told when the name server ceases to be ready.
name_server_status report_status(pointer self);
site_listing list_site(pointer self, const broker_name& broker);
site_listing take_site_report(pointer self, report_site report);
void add_watcher(pointer self);
void lose_peer(pointer self, const caf::actor_addr& who);

} // namespace cafmq::name_server
