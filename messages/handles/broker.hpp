#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/requests/broker_requests.hpp"

namespace cafmq {

// clang-format off
/// All that a broker takes from other processes, at its listen port. It checks each request, then
/// delegates it. What users may send, too, is in the table of requests.
using broker_handle = with_requests<typed_handle<
  // Producers
  struct send_receipt(struct send_batch), void(struct send_oneway),
  struct group_joined(struct join_producer_group), struct group_left(struct leave_producer_group),
  // Consumers
  struct pulled_messages(struct pull_messages), struct queue_bounds(struct get_queue_bounds),
  struct found_offset(struct search_offset), void(struct release_queues),
  struct offsets_committed(struct commit_offsets), struct committed_offsets(struct fetch_offsets),
  struct locked_queues(struct lock_queues), void(struct unlock_queues),
  // Proxies and name servers
  struct tunnel_opened(struct open_tunnel), struct popped_settled(struct reclaim_popped),
  struct lite_topics_synced(struct sync_lite_topics), struct popped_lite(struct pop_lite),
  struct access_rules(struct get_access_rules), struct signature_checked(struct check_signature),
  struct replica_probed(struct probe_replica), void(struct announce_client),
  // Replicas and learners
  struct log_description(struct describe_log), struct followed_log(struct follow_log),
  struct log_piece(struct copy_log), struct log_piece(struct get_records),
  struct metadata_copy(struct copy_metadata), struct election_description(struct describe_election),
  struct acting_ended(struct end_acting), struct groups_returned(struct return_groups),
  struct learner_response(struct learner_request),
  // Other brokers
  struct layout_report(struct get_layout), struct group_demand(struct get_group_demand),
  struct broadcast_member_list(struct list_broadcast_members),
  struct users_exchanged(struct exchange_users), struct send_receipt(struct adopt_messages),
  struct group_updated(struct adopt_group),
  // Operators
  struct reign(struct force_master), struct forwarding_status(struct get_forwarding_status),
  struct client_software_list(struct get_client_software)>,
  broker_requests>;
// clang-format on

} // namespace cafmq
