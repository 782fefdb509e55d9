#pragma once

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

#include "messages/access.hpp"
#include "messages/admin.hpp"
#include "messages/client_addresses.hpp"
#include "messages/consuming.hpp"
#include "messages/controlling.hpp"
#include "messages/copying.hpp"
#include "messages/group_flow.hpp"
#include "messages/groups.hpp"
#include "messages/lag.hpp"
#include "messages/lite.hpp"
#include "messages/metadata_log.hpp"
#include "messages/name_server.hpp"
#include "messages/operations.hpp"
#include "messages/ordering.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/reachability.hpp"
#include "messages/replica_state.hpp"
#include "messages/scheduled.hpp"
#include "messages/sites.hpp"
#include "messages/store_findings.hpp"
#include "messages/storing.hpp"
#include "messages/transactions.hpp"
#include "messages/tunnel.hpp"

namespace cafmq {

/// A handle written as signatures: `typed_handle<reply(request), void(notice)>`.
namespace detail {
template <class Signature>
struct clause;
template <class Request>
struct clause<void(Request)> {
  using type = caf::reacts_to<Request>;
};
template <class Reply, class Request>
struct clause<Reply(Request)> {
  using type = typename caf::replies_to<Request>::template with<Reply>;
};
} // namespace detail

template <class... Signatures>
using typed_handle = caf::typed_actor<typename detail::clause<Signatures>::type...>;

/// `Handle` plus what the actor says to itself, or hears only inside its broker.
template <class Handle, class... Signatures>
using extended_handle =
  typename Handle::template extend<typename detail::clause<Signatures>::type...>;

/// Published by a name server at its listen port.
using name_server_handle =
  typed_handle<broker_registered(register_broker), void(unregister_broker),
               topic_route(get_topic_route), void(subscribe_routes),
               topic_overview(describe_topics), cluster_info(get_cluster_info)>;

/// What a name server does for operators besides.
using name_server_desk = typed_handle<writers_admitted(admit_writers)>;

/// What a name server with `capability::replica_registration` does besides.
using replica_registry_handle = typed_handle<broker_registered(register_replica)>;

/// A broker with `capability::metadata_log`.
using metadata_log_handle = typed_handle<log_description(describe_log)>;

/// A broker with `capability::definitions`.
using definitions_handle = typed_handle<broker_definitions(get_definitions)>;

/// A broker with `capability::topic_recall`.
using topic_recall_handle = typed_handle<message_recalled(recall_in_topic)>;

/// A broker with `capability::queue_layouts`.
using ordering_handle = typed_handle<send_receipt(send_ordered), layout_report(get_layout)>;

/// A broker with `capability::group_flow`.
using group_flow_handle = typed_handle<lane_report(describe_lanes), group_demand(get_group_demand)>;

/// A broker with `capability::lag_reports`.
using lag_report_handle =
  typed_handle<encoded_lag_report(get_lag), offsets_committed(remove_group_topic)>;

/// A broker with `capability::scheduled_listing`.
using scheduled_handle = typed_handle<scheduled_page(list_scheduled)>;

/// A name server with `capability::address_mapping`.
using address_registry_handle =
  typed_handle<void(advertise_address), client_addresses(get_client_addresses)>;

/// A name server with `capability::zones`.
using zone_registry_handle = typed_handle<broker_registered(register_in_zone)>;

/// A broker with `capability::replica_probes`.
using replica_probe_handle =
  typed_handle<replica_probed(probe_replica), store_findings(get_store_findings)>;

/// A name server with `capability::reachability`.
using reachability_handle =
  typed_handle<reach_reported(report_reach), name_server_status(get_name_server_status)>;

/// A name server with `capability::site_reports`.
using site_registry_handle = typed_handle<site_listing(get_site), site_listing(report_site)>;

/// A broker with `capability::learners`.
using learner_source_handle =
  typed_handle<learner_response(learner_request), site_replica(move_site)>;

/// A controller with `capability::elections`.
using election_handle = typed_handle<election_description(describe_election)>;
/// A broker with `capability::broadcasters`.
using broadcaster_list_handle = typed_handle<broadcast_member_list(list_broadcast_members)>;

/// A controller with `capability::quorums`.
using quorum_handle = typed_handle<replica_directive(report_replica), reign(change_replica_set),
                                   replica_listing(list_replicas)>;

/// Hears from the controller leader: whoever sends `report_replica`.
using directive_listener_handle = typed_handle<void(replica_directive)>;

/// Hears of route changes: whoever sends `subscribe_routes`.
using route_listener_handle = typed_handle<void(topic_route_changed)>;

/// One queue of a broker: order, waiting pulls.
using message_queue_handle =
  typed_handle<send_receipt(send_batch), void(send_oneway), pulled_messages(pull_messages),
               queue_bounds(get_queue_bounds), found_offset(search_offset), void(queue_advanced)>;

/// The only writer of a broker's store. Detached, or on the test scheduler in simulations.
using commit_log_handle =
  typed_handle<send_receipt(send_batch), void(send_oneway), void(watch_queue),
               store_status(get_store_status), queues_removed(remove_queues), log_synced(sync_log),
               log_extent(lead_log), log_extent(begin_copy), copy_appended(append_copy),
               void(copies_advanced), void(watch_log), log_extent(get_log_extent),
               log_healed(heal_log)>;

/// Lets the slaves of a broker copy its log, and knows how far each is.
using log_source_handle =
  typed_handle<followed_log(follow_log), log_piece(copy_log), log_piece(get_records),
               void(log_grown), void(require_copies), copy_complete(await_copy),
               copies_status(get_copies)>;

/// Copies the log and the metadata of another member.
using log_follower_handle =
  typed_handle<void(follow_member), void(stop_following), follow_news(get_follow_state)>;

/// Decides what a broker is now: its name's master, a slave, or one that stands in for its master.
using duty_keeper_handle =
  typed_handle<acting_ended(end_acting), groups_returned(return_groups), void(master_told),
               void(follow_news), void(copies_changed), void(reign_changed), void(hand_over),
               replication_status(get_replication_status)>;

/// One of the controllers of a cluster, published at its listen port.
using controller_handle =
  typed_handle<member_told(report_member), reign(change_in_sync), reign(promote_member),
               reign(resign), void(controller_packet), controller_status(get_controller_status)>;

/// What controllers and brokers do for an operator who decides which replica wins.
using overruling_handle = typed_handle<reign(force_master)>;

/// What a controller does for an operator who changes the set of controllers or of brokers.
using controller_set_handle = typed_handle<controller_set(get_controller_set),
                                           controller_set(change_controllers), reign(forget_reign)>;

/// Syncs files on a thread of its own, so that appends go on meanwhile.
using flusher_handle = typed_handle<files_synced(sync_files)>;

/// Reads what may have to come from a disk, on a thread of its own.
using cold_reader_handle =
  typed_handle<pulled_messages(pull_messages), queue_bounds(get_queue_bounds),
               found_offset(search_offset), found_messages(view_message),
               found_messages(query_messages), store_times(get_store_times),
               followed_log(follow_log), log_piece(copy_log), log_piece(get_records)>;

/// The writer of config/*.json. Detached, or on the test scheduler in simulations.
using metadata_store_handle =
  typed_handle<metadata_saved(save_topics), void(save_offsets), void(forget_offsets),
               group_progress(load_offsets), metadata_saved(save_group), metadata_saved(set_group),
               metadata_saved(drop_group), metadata_saved(flush_metadata),
               metadata_copy(copy_metadata), metadata_taken(take_metadata),
               copy_complete(await_copy), void(save_owners), void(save_popped),
               all_progress(get_all_progress), metadata_saved(merge_progress),
               metadata_saved(save_members), void(log_completed)>;

/// A consumer group on a broker: members, their queues, offsets, locks.
using consumer_group_handle = typed_handle<
  group_joined(join_consumer_group), group_left(leave_consumer_group), void(release_queues),
  offsets_committed(commit_offsets), committed_offsets(fetch_offsets), locked_queues(lock_queues),
  void(unlock_queues), void(topic_queues_changed), void(forget_topic), void(merge_progress),
  offsets_committed(reset_offsets), group_description(describe_group),
  group_summary(get_group_summary), popped_messages(pop_messages), popped_settled(settle_popped)>;

/// The broker, as its consumer groups address it: whoever sends `watch_topics` hears of the queues.
using group_host_handle =
  typed_handle<void(watch_topics), pulled_messages(pull_messages), send_receipt(return_messages)>;

/// A member of a consumer group, as its group addresses it.
using group_member_handle =
  typed_handle<void(queue_assignment), void(member_replaced), void(commit_wanted)>;

/// A member of a producer group, as its group addresses it.
using producer_member_handle =
  typed_handle<void(member_replaced), void(check_transactions), void(take_reply)>;

/// A producer group on a broker: who lives.
using producer_group_handle =
  typed_handle<group_joined(join_producer_group), group_left(leave_producer_group),
               group_summary(get_group_summary), transactions_checked(check_transactions),
               void(take_reply)>;

/// Ends the transactions of a broker, and asks producers how they ended.
using transaction_desk_handle =
  typed_handle<transactions_ended(end_transactions), open_transactions(list_transactions),
               delayed_count(get_delayed_count), void(level_used)>;

/// Keeps the users of a broker.
using access_keeper_handle = typed_handle<access_answer(access_request)>;

/// The front door of a broker, published at its listen port: it checks, then delegates to queues
/// and groups.
using broker_handle = typed_handle<
  send_receipt(send_batch), void(send_oneway), pulled_messages(pull_messages),
  send_receipt(return_messages), offsets_committed(reset_offsets), queue_bounds(get_queue_bounds),
  found_offset(search_offset), group_joined(join_consumer_group), group_left(leave_consumer_group),
  void(release_queues), offsets_committed(commit_offsets), committed_offsets(fetch_offsets),
  locked_queues(lock_queues), void(unlock_queues), group_joined(join_producer_group),
  group_left(leave_producer_group), topic_changed(update_topic), topic_deleted(delete_topic),
  topic_configs(get_topic_configs), topic_stats(get_topic_stats), group_list(list_groups),
  group_updated(update_group), transactions_ended(end_transactions),
  open_transactions(list_transactions), group_description(describe_group),
  group_deleted(delete_group), found_messages(view_message), found_messages(query_messages),
  message_recalled(recall_message), broker_status(get_broker_status), followed_log(follow_log),
  log_piece(copy_log), log_piece(get_records), metadata_copy(copy_metadata),
  acting_ended(end_acting), groups_returned(return_groups), popped_messages(pop_messages),
  popped_settled(settle_popped), broker_traffic(get_traffic), broker_settings(get_settings),
  access_answer(access_request)>;

/// What a broker does for operators besides, and for a broker that is drained into it.
using operations_handle = typed_handle<settings_changed(change_settings),
                                       drain_status(get_drain_status), send_receipt(adopt_messages),
                                       group_updated(adopt_group), group_updated(configure_group)>;

/// What a broker, and each of its consumer groups, does for lite consumers besides.
using lite_handle = typed_handle<lite_topics_synced(sync_lite_topics), popped_lite(pop_lite)>;

/// A broker with `capability::pop_reclaims`, and each of its consumer groups.
using reclaim_handle = typed_handle<popped_settled(reclaim_popped)>;

/// The broker, as the actor that delivers its delayed messages addresses it.
using delay_host_handle = typed_handle<pulled_messages(pull_messages), send_receipt(deliver_due)>;

/// The broker, as the actor that ends its transactions addresses it.
using transaction_host_handle =
  typed_handle<pulled_messages(pull_messages), send_receipt(deliver_due),
               transactions_checked(check_transactions)>;

/// The broker, as its duty keeper and its log follower address it.
using duty_host_handle =
  typed_handle<duty_changed(change_duty), metadata_taken(take_metadata), void(merge_progress)>;

} // namespace cafmq
