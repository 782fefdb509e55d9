#pragma once

#include <cstdint>

// One row for each admin request, and for each request with a capability. The servers' interfaces,
// what they advertise, authorization, and both ends of the remoting protocol follow from it.
// docs/internals/admin-requests.md has the steps for a new row.

namespace cafmq {

/// Requests that servers of earlier releases do not know. A server lists the requests that it takes
/// when a connection opens, and a peer sends it no others (decision 0023). The numbers are on the
/// wire, and a released capability gets no further rows.
enum class capability : std::uint8_t {
  metadata_log,
  replica_registration,
  elections,
  definitions, ///< such a broker also tells the moves of a drain apart
  topic_recall,
  queue_layouts,
  group_flow,
  scheduled_listing,
  zones,
  replica_probes,
  reachability,
  quorums,
  pop_reclaims,
  site_reports,
  learners,
  lag_reports,
  address_mapping,
  broadcasters,
  balancing,
  none = UINT8_MAX, ///< the request is older than capabilities
};

enum class request_receiver : std::uint8_t {
  broker,
  controller, ///< over the remoting protocol, a broker authorizes the request and relays it
  name_server,
  broker_or_controller, ///< a broker relays it if the frame names a controller
};

enum class request_handling : std::uint8_t {
  plain,
  large,   ///< the response can be large, so a remoting connection limits how many are open
  audited, ///< a change, which `change_text` names in the audit log
};

/// Who may send a request. The native protocol admits only nodes and operators, who may send all.
enum class request_senders : std::uint8_t {
  nodes,  ///< the remoting protocol does not carry it
  users,  ///< with the row's permission
  anyone, ///< only for name servers: it needs no user
};

/// `X(request, response, receiver, capability, handling, senders, permission)`. The permission is
/// an expression of the request `x`, with the functions of actors/security/authorization.cpp.
// clang-format off
#define CAFMQ_REQUESTS(X)                                                                          \
  /* Topics */                                                                                     \
  X(update_topic, topic_changed, broker, none, audited, users,                                     \
    on_topic(x.config.topic, may_create | may_update))                                             \
  X(delete_topic, topic_deleted, broker, none, audited, users, on_topic(x.topic, may_delete))      \
  X(get_topic_configs, topic_configs, broker, none, large, users,                                  \
    x.topic.value.empty() ? on_cluster(may_get) : on_topic(x.topic, uses))                         \
  X(get_topic_stats, topic_stats, broker, none, large, users, on_topic(x.topic, uses))             \
  /* Groups */                                                                                     \
  X(list_groups, group_list, broker, none, large, users, on_cluster(may_get))                      \
  X(describe_group, group_description, broker, none, plain, users, on_group(x.group, reads))       \
  X(get_group_config, group_config, broker, none, plain, users, on_group(x.group, reads))          \
  X(describe_lanes, lane_report, broker, group_flow, plain, users, to_show(x.group))               \
  X(get_lag, encoded_lag_report, broker, lag_reports, large, users, to_show(x.group))              \
  X(update_group, group_updated, broker, none, audited, users,                                     \
    to_configure(x.group, x.attributes))                                                           \
  X(configure_group, group_updated, broker, none, audited, users,                                  \
    to_configure(x.group, x.attributes))                                                           \
  X(delete_group, group_deleted, broker, none, audited, users, on_group(x.group, may_delete))      \
  X(reset_offsets, offsets_committed, broker, none, audited, users,                                \
    to_reset(x.group, x.positions))                                                                \
  X(remove_group_topic, offsets_committed, broker, lag_reports, audited, users,                    \
    both(on_group(x.group, may_update), on_topic(x.topic, reads)))                                 \
  /* Messages. Each one that is found needs `read_message` or `decide_transaction`, too. */        \
  X(view_message, found_messages, broker, none, large, users, nothing())                           \
  X(query_messages, found_messages, broker, none, large, users,                                    \
    x.topic.value.empty() ? nothing() : on_topic(x.topic, reads))                                  \
  X(end_transactions, transactions_ended, broker, none, plain, users, nothing())                   \
  /* Pending messages */                                                                           \
  X(list_transactions, open_transactions, broker, none, large, users, on_cluster(may_get))         \
  X(list_scheduled, scheduled_page, broker, scheduled_listing, large, users, to_list(x.topic))     \
  X(recall_message, message_recalled, broker, none, plain, users, on_topic(x.topic, may_publish))  \
  X(recall_in_topic, message_recalled, broker, topic_recall, plain, users,                         \
    on_topic(x.topic, may_publish))                                                                \
  /* Consuming, as far as RocketMQ's protocol has no equivalent */                                 \
  X(join_consumer_group, group_joined, broker, none, plain, users,                                 \
    consumer_needs(x.group, x.subscriptions, may_subscribe))                                       \
  X(leave_consumer_group, group_left, broker, none, plain, users,                                  \
    on_group(x.group, may_subscribe))                                                              \
  X(pop_messages, popped_messages, broker, none, plain, users,                                     \
    consumer_needs(x.group, x.topic, may_subscribe))                                               \
  X(settle_popped, popped_settled, broker, none, plain, users,                                     \
    consumer_needs(x.group, x.receipts, may_subscribe))                                            \
  X(return_messages, send_receipt, broker, none, large, users, on_group(x.group, may_subscribe))   \
  /* The broker as a whole */                                                                      \
  X(get_broker_status, broker_status, broker, none, plain, users, on_cluster(may_get))             \
  X(get_store_findings, store_findings, broker, replica_probes, plain, users, on_cluster(may_get)) \
  X(get_traffic, broker_traffic, broker, none, large, users, on_cluster(may_get))                  \
  X(get_settings, broker_settings, broker, none, large, users, on_cluster(may_get))                \
  X(get_definitions, broker_definitions, broker, definitions, large, users, on_cluster(may_get))   \
  X(get_drain_status, drain_status, broker, none, plain, users, on_cluster(may_get))               \
  X(change_settings, settings_changed, broker, none, audited, users, on_cluster(may_update))       \
  /* Also to look, because each user of plain_acl.yml has Get. The receiver logs the changes. */   \
  X(access_request, access_answer, broker, none, plain, users, on_cluster(may_update))             \
  /* Controllers */                                                                                \
  X(get_controller_status, controller_status, controller, none, plain, users, on_cluster(may_get)) \
  X(get_controller_set, controller_set, controller, none, plain, users, on_cluster(may_get))       \
  X(list_replicas, replica_listing, controller, quorums, plain, users, on_cluster(may_get))        \
  X(promote_member, reign, controller, none, audited, users, on_cluster(may_update))               \
  X(switch_master, reign, controller, balancing, audited, users, on_cluster(may_update))           \
  X(change_controllers, controller_set, controller, none, audited, users, on_cluster(may_update))  \
  X(forget_reign, reign, controller, none, audited, users, on_cluster(may_update))                 \
  /* Name servers. They must respond while no broker is there to check a password. */              \
  X(get_cluster_info, cluster_info, name_server, none, plain, anyone, nothing())                   \
  X(describe_topics, topic_overview, name_server, none, large, anyone, nothing())                  \
  X(subscribe_routes, no_response, name_server, none, plain, anyone, nothing())                    \
  X(get_name_server_status, name_server_status, name_server, reachability, plain, anyone,          \
    nothing())                                                                                     \
  X(get_site, site_listing, name_server, site_reports, large, anyone, nothing())                   \
  X(unregister_broker, no_response, name_server, none, audited, users, on_cluster(may_update))     \
  /* Decisions that can discard acknowledged messages */                                           \
  X(force_master, reign, broker_or_controller, none, audited, users, super_user())                 \
  X(move_site, site_replica, broker, learners, audited, users, super_user())                       \
  /* Other requests with a capability */                                                           \
  X(describe_log, log_description, broker, metadata_log, plain, nodes, nothing())                  \
  X(send_ordered, send_receipt, broker, queue_layouts, plain, nodes, nothing())                    \
  X(get_layout, layout_report, broker, queue_layouts, plain, nodes, nothing())                     \
  X(get_group_demand, group_demand, broker, group_flow, plain, nodes, nothing())                   \
  X(probe_replica, replica_probed, broker, replica_probes, plain, nodes, nothing())                \
  X(reclaim_popped, popped_settled, broker, pop_reclaims, plain, nodes, nothing())                 \
  X(learner_request, learner_response, broker, learners, plain, nodes, nothing())                  \
  X(list_broadcast_members, broadcast_member_list, broker, broadcasters, plain, nodes, nothing())  \
  X(describe_election, election_description, controller, elections, plain, nodes, nothing())       \
  X(report_replica, replica_directive, controller, quorums, plain, nodes, nothing())               \
  X(change_replica_set, reign, controller, quorums, plain, nodes, nothing())                       \
  X(register_replica, broker_registered, name_server, replica_registration, plain, nodes,          \
    nothing())                                                                                     \
  X(register_in_zone, broker_registered, name_server, zones, plain, nodes, nothing())              \
  X(report_reach, reach_reported, name_server, reachability, plain, nodes, nothing())              \
  X(report_site, site_listing, name_server, site_reports, plain, nodes, nothing())                 \
  X(advertise_address, no_response, name_server, address_mapping, plain, nodes, nothing())         \
  X(get_client_addresses, client_addresses, name_server, address_mapping, plain, nodes, nothing())
// clang-format on

/// The row of a request, at compile time. It is empty for other types.
template <class Request>
struct request_traits {};

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#define CAFMQ_TRAITS(name, reply, to, needed, how, from, permission)                               \
  struct name;                                                                                     \
  struct reply;                                                                                    \
  template <>                                                                                      \
  struct request_traits<name> {                                                                    \
    using response = reply;                                                                        \
    static constexpr auto receiver = request_receiver::to;                                         \
    static constexpr auto required = capability::needed;                                           \
    static constexpr auto handling = request_handling::how;                                        \
    static constexpr auto senders = request_senders::from;                                         \
  };
CAFMQ_REQUESTS(CAFMQ_TRAITS)
#undef CAFMQ_TRAITS
// NOLINTEND(bugprone-macro-parentheses)

/// Whether `server` takes the requests whose row names `receiver`.
constexpr bool is_received_by(request_receiver receiver, request_receiver server) {
  return receiver == server
         || (receiver == request_receiver::broker_or_controller
             && server != request_receiver::name_server);
}

template <class... Requests>
struct request_list {};

namespace detail {
template <class Ignored, class... Requests>
using list_without_first = request_list<Requests...>;
} // namespace detail

#define CAFMQ_LISTED(name, ...) , name
using all_requests = detail::list_without_first<void CAFMQ_REQUESTS(CAFMQ_LISTED)>;
#undef CAFMQ_LISTED

} // namespace cafmq
