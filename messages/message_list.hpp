#pragma once

#include <caf/type_id.hpp>

#include "messages/message_carrier.hpp"

// The names and type ids of all messages, without their definitions.

/// Every message, without the types that are only parts of messages: `X(name)` for each. CAF 0.17
/// writes type names on the wire, so the order is free; keep it sorted.
#define CAFMQ_MESSAGES(X)                                                                          \
  X(access_answer)                                                                                 \
  X(access_request)                                                                                \
  X(acting_ended)                                                                                  \
  X(admit_writers)                                                                                 \
  X(adopt_group)                                                                                   \
  X(adopt_messages)                                                                                \
  X(advertise_address)                                                                             \
  X(all_progress)                                                                                  \
  X(answer_checks)                                                                                 \
  X(append_copy)                                                                                   \
  X(assign_queues)                                                                                 \
  X(await_copy)                                                                                    \
  X(begin_copy)                                                                                    \
  X(broadcast_member_list)                                                                         \
  X(broker_definitions)                                                                            \
  X(broker_link)                                                                                   \
  X(broker_registered)                                                                             \
  X(broker_settings)                                                                               \
  X(broker_status)                                                                                 \
  X(broker_traffic)                                                                                \
  X(change_controllers)                                                                            \
  X(change_duty)                                                                                   \
  X(change_in_sync)                                                                                \
  X(change_replica_set)                                                                            \
  X(change_settings)                                                                               \
  X(check_transaction)                                                                             \
  X(check_transactions)                                                                            \
  X(clean_store)                                                                                   \
  X(client_addresses)                                                                              \
  X(client_tick)                                                                                   \
  X(close_consumer)                                                                                \
  X(close_producer)                                                                                \
  X(close_tunnel)                                                                                  \
  X(cluster_info)                                                                                  \
  X(commit_burst)                                                                                  \
  X(commit_consumed)                                                                               \
  X(commit_offsets)                                                                                \
  X(commit_position)                                                                               \
  X(commit_wanted)                                                                                 \
  X(committed_offsets)                                                                             \
  X(configure_group)                                                                               \
  X(connect_broker)                                                                                \
  X(connect_controller)                                                                            \
  X(connect_name_server)                                                                           \
  X(consume_batch)                                                                                 \
  X(consume_result)                                                                                \
  X(consumer_closed)                                                                               \
  X(consumer_status)                                                                               \
  X(consumer_tick)                                                                                 \
  X(controller_link)                                                                               \
  X(controller_packet)                                                                             \
  X(controller_set)                                                                                \
  X(controller_status)                                                                             \
  X(controller_tick)                                                                               \
  X(controllers_changed)                                                                           \
  X(copies_advanced)                                                                               \
  X(copies_changed)                                                                                \
  X(copies_status)                                                                                 \
  X(copy_appended)                                                                                 \
  X(copy_complete)                                                                                 \
  X(copy_log)                                                                                      \
  X(copy_metadata)                                                                                 \
  X(delayed_count)                                                                                 \
  X(delete_group)                                                                                  \
  X(delete_topic)                                                                                  \
  X(deliver_due)                                                                                   \
  X(describe_election)                                                                             \
  X(describe_group)                                                                                \
  X(describe_lanes)                                                                                \
  X(describe_log)                                                                                  \
  X(describe_topics)                                                                               \
  X(drain_outbox)                                                                                  \
  X(drain_status)                                                                                  \
  X(drop_group)                                                                                    \
  X(duty_changed)                                                                                  \
  X(election_description)                                                                          \
  X(encoded_lag_report)                                                                            \
  X(end_acting)                                                                                    \
  X(end_transaction)                                                                               \
  X(end_transactions)                                                                              \
  X(expire_copies)                                                                                 \
  X(fetch_offsets)                                                                                 \
  X(files_synced)                                                                                  \
  X(flush_metadata)                                                                                \
  X(flush_store)                                                                                   \
  X(follow_log)                                                                                    \
  X(follow_member)                                                                                 \
  X(follow_news)                                                                                   \
  X(followed_log)                                                                                  \
  X(force_master)                                                                                  \
  X(forget_offsets)                                                                                \
  X(forget_reign)                                                                                  \
  X(forget_topic)                                                                                  \
  X(found_messages)                                                                                \
  X(found_offset)                                                                                  \
  X(get_all_progress)                                                                              \
  X(get_broker_status)                                                                             \
  X(get_client_addresses)                                                                          \
  X(get_cluster_info)                                                                              \
  X(get_committed)                                                                                 \
  X(get_consumer_status)                                                                           \
  X(get_controller_set)                                                                            \
  X(get_controller_status)                                                                         \
  X(get_copies)                                                                                    \
  X(get_definitions)                                                                               \
  X(get_delayed_count)                                                                             \
  X(get_drain_status)                                                                              \
  X(get_follow_state)                                                                              \
  X(get_group_config)                                                                              \
  X(get_group_demand)                                                                              \
  X(get_group_summary)                                                                             \
  X(get_lag)                                                                                       \
  X(get_layout)                                                                                    \
  X(get_log_extent)                                                                                \
  X(get_name_server_status)                                                                        \
  X(get_offset_for_time)                                                                           \
  X(get_queue_bounds)                                                                              \
  X(get_records)                                                                                   \
  X(get_replication_status)                                                                        \
  X(get_settings)                                                                                  \
  X(get_site)                                                                                      \
  X(get_store_findings)                                                                            \
  X(get_store_status)                                                                              \
  X(get_store_times)                                                                               \
  X(get_topic_configs)                                                                             \
  X(get_topic_queues)                                                                              \
  X(get_topic_route)                                                                               \
  X(get_topic_stats)                                                                               \
  X(get_traffic)                                                                                   \
  X(get_writable_queues)                                                                           \
  X(group_config)                                                                                  \
  X(group_deleted)                                                                                 \
  X(group_demand)                                                                                  \
  X(group_description)                                                                             \
  X(group_joined)                                                                                  \
  X(group_left)                                                                                    \
  X(group_list)                                                                                    \
  X(group_progress)                                                                                \
  X(group_summary)                                                                                 \
  X(group_updated)                                                                                 \
  X(groups_returned)                                                                               \
  X(hand_over)                                                                                     \
  X(heal_log)                                                                                      \
  X(join_consumer_group)                                                                           \
  X(join_producer_group)                                                                           \
  X(keep_duty)                                                                                     \
  X(lag_report)                                                                                    \
  X(lane_report)                                                                                   \
  X(layout_report)                                                                                 \
  X(lead_log)                                                                                      \
  X(learner_request)                                                                               \
  X(learner_response)                                                                              \
  X(leave_consumer_group)                                                                          \
  X(leave_producer_group)                                                                          \
  X(level_used)                                                                                    \
  X(list_broadcast_members)                                                                        \
  X(list_groups)                                                                                   \
  X(list_replicas)                                                                                 \
  X(list_scheduled)                                                                                \
  X(list_transactions)                                                                             \
  X(lite_topics_synced)                                                                            \
  X(load_local_offsets)                                                                            \
  X(load_offsets)                                                                                  \
  X(local_offsets)                                                                                 \
  X(local_offsets_saved)                                                                           \
  X(lock_queues)                                                                                   \
  X(locked_queues)                                                                                 \
  X(log_completed)                                                                                 \
  X(log_description)                                                                               \
  X(log_extent)                                                                                    \
  X(log_grown)                                                                                     \
  X(log_healed)                                                                                    \
  X(log_piece)                                                                                     \
  X(log_synced)                                                                                    \
  X(master_told)                                                                                   \
  X(member_replaced)                                                                               \
  X(member_told)                                                                                   \
  X(merge_progress)                                                                                \
  X(message_recalled)                                                                              \
  X(metadata_copy)                                                                                 \
  X(metadata_saved)                                                                                \
  X(metadata_taken)                                                                                \
  X(move_site)                                                                                     \
  X(name_server_link)                                                                              \
  X(name_server_status)                                                                            \
  X(offsets_committed)                                                                             \
  X(open_transactions)                                                                             \
  X(open_tunnel)                                                                                   \
  X(poll_routes)                                                                                   \
  X(pop_lite)                                                                                      \
  X(pop_messages)                                                                                  \
  X(popped_lite)                                                                                   \
  X(popped_messages)                                                                               \
  X(popped_settled)                                                                                \
  X(probe_replica)                                                                                 \
  X(producer_closed)                                                                               \
  X(producer_heartbeat)                                                                            \
  X(producer_tick)                                                                                 \
  X(promote_member)                                                                                \
  X(pull_messages)                                                                                 \
  X(pulled_messages)                                                                               \
  X(query_messages)                                                                                \
  X(queue_advanced)                                                                                \
  X(queue_assignment)                                                                              \
  X(queue_bounds)                                                                                  \
  X(queue_sought)                                                                                  \
  X(queues_assigned)                                                                               \
  X(queues_removed)                                                                                \
  X(reach_reported)                                                                                \
  X(recall_in_topic)                                                                               \
  X(recall_message)                                                                                \
  X(receive_messages)                                                                              \
  X(received_batch)                                                                                \
  X(received_reply)                                                                                \
  X(reclaim_popped)                                                                                \
  X(refresh_topic)                                                                                 \
  X(register_broker)                                                                               \
  X(register_in_zone)                                                                              \
  X(register_replica)                                                                              \
  X(reign)                                                                                         \
  X(reign_changed)                                                                                 \
  X(release_queues)                                                                                \
  X(remove_group_topic)                                                                            \
  X(remove_queues)                                                                                 \
  X(replica_directive)                                                                             \
  X(replica_listing)                                                                               \
  X(replica_probed)                                                                                \
  X(replication_status)                                                                            \
  X(report_member)                                                                                 \
  X(report_reach)                                                                                  \
  X(report_replica)                                                                                \
  X(report_site)                                                                                   \
  X(require_copies)                                                                                \
  X(reset_offsets)                                                                                 \
  X(resign)                                                                                        \
  X(return_groups)                                                                                 \
  X(return_messages)                                                                               \
  X(save_group)                                                                                    \
  X(save_local_offsets)                                                                            \
  X(save_members)                                                                                  \
  X(save_offsets)                                                                                  \
  X(save_owners)                                                                                   \
  X(save_popped)                                                                                   \
  X(save_topics)                                                                                   \
  X(scheduled_page)                                                                                \
  X(search_offset)                                                                                 \
  X(seek_queue)                                                                                    \
  X(send_batch)                                                                                    \
  X(send_message)                                                                                  \
  X(send_message_oneway)                                                                           \
  X(send_messages)                                                                                 \
  X(send_oneway)                                                                                   \
  X(send_ordered)                                                                                  \
  X(send_receipt)                                                                                  \
  X(send_request)                                                                                  \
  X(sent_message)                                                                                  \
  X(sent_messages)                                                                                 \
  X(set_group)                                                                                     \
  X(settings_changed)                                                                              \
  X(settle_popped)                                                                                 \
  X(settle_received)                                                                               \
  X(site_listing)                                                                                  \
  X(site_replica)                                                                                  \
  X(stop_following)                                                                                \
  X(store_findings)                                                                                \
  X(store_status)                                                                                  \
  X(store_times)                                                                                   \
  X(subscribe_routes)                                                                              \
  X(suspend_consuming)                                                                             \
  X(switch_master)                                                                                 \
  X(sync_files)                                                                                    \
  X(sync_lite_topics)                                                                              \
  X(sync_log)                                                                                      \
  X(take_metadata)                                                                                 \
  X(take_reply)                                                                                    \
  X(topic_changed)                                                                                 \
  X(topic_configs)                                                                                 \
  X(topic_deleted)                                                                                 \
  X(topic_overview)                                                                                \
  X(topic_queues)                                                                                  \
  X(topic_queues_changed)                                                                          \
  X(topic_route)                                                                                   \
  X(topic_route_changed)                                                                           \
  X(topic_stats)                                                                                   \
  X(topic_view)                                                                                    \
  X(transaction_checked)                                                                           \
  X(transaction_ended)                                                                             \
  X(transactions_checked)                                                                          \
  X(transactions_ended)                                                                            \
  X(tunnel_input)                                                                                  \
  X(tunnel_opened)                                                                                 \
  X(tunnel_output)                                                                                 \
  X(unlock_queues)                                                                                 \
  X(unregister_broker)                                                                             \
  X(unwatch_topic)                                                                                 \
  X(update_group)                                                                                  \
  X(update_topic)                                                                                  \
  X(view_message)                                                                                  \
  X(watch_log)                                                                                     \
  X(watch_queue)                                                                                   \
  X(watch_topic)                                                                                   \
  X(watch_topics)                                                                                  \
  X(writable_queues)                                                                               \
  X(writers_admitted)

// The functions are compiled once, in register_messages.cpp.
#define CAFMQ_DECLARE(name)                                                                        \
  struct name;                                                                                     \
  template <>                                                                                      \
  struct detail::carried<name> {                                                                   \
    using listed = name;                                                                           \
    static const message_functions functions;                                                      \
  };
namespace cafmq {
CAFMQ_MESSAGES(CAFMQ_DECLARE)
} // namespace cafmq
#undef CAFMQ_DECLARE

namespace cafmq::detail {
template <class T>
concept listed_message = requires {
  typename carried<T>::listed;
};
} // namespace cafmq::detail

namespace caf {

template <class T>
struct mpi_field_access;

/// Names a message in a handle's interface. CAF's own version needs the message's definition.
template <cafmq::detail::listed_message T>
struct mpi_field_access<T> {
  auto operator()(const auto& types) const {
    return types.portable_name(0, &cafmq::detail::carried<T>::functions.type);
  }
};

} // namespace caf

#define CAFMQ_TYPE_ID(name) CAF_ADD_TYPE_ID(cafmq, (cafmq::name))
// Far above caf::first_custom_type_id, where the types of an application begin.
CAF_BEGIN_TYPE_ID_BLOCK(cafmq, 47'000)
CAFMQ_MESSAGES(CAFMQ_TYPE_ID)
CAF_END_TYPE_ID_BLOCK(cafmq)
#undef CAFMQ_TYPE_ID
