#pragma once

#include "messages/access.hpp"
#include "messages/admin.hpp"
#include "messages/consuming.hpp"
#include "messages/copying.hpp"
#include "messages/groups.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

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

/// A broker with `capability::scheduled_listing`.
using scheduled_handle = typed_handle<scheduled_page(list_scheduled)>;

/// A broker with `capability::replica_probes`.
using replica_probe_handle =
  typed_handle<replica_probed(probe_replica), store_findings(get_store_findings)>;

/// A broker with `capability::learners`.
using learner_source_handle =
  typed_handle<learner_response(learner_request), site_replica(move_site)>;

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

/// With its rows of the table of requests.
using whole_broker_handle = with_requests<broker_handle, request_receiver::broker>;

} // namespace cafmq
