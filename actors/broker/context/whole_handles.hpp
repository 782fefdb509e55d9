#pragma once

#include "actors/broker/protocol/group_messages.hpp"
#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/protocol/light_messages.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/producer_group_messages.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/broker/shared/cut_table.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/groups.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/handles/replication.hpp"
#include "messages/handles/store.hpp"
#include "messages/transaction_checks.hpp"

// All that the broker sends to an actor of each role. A handle is widened in one place per role.

namespace cafmq {

using whole_metadata_handle =
  extended_handle<metadata_store_handle, metadata_role_changed(change_metadata_role),
                  metadata_saved(save_topic_changes), metadata_saved(save_shared_settings),
                  send_receipt(confirm_metadata), metadata_taken(follow_metadata_log),
                  void(retention_applied), log_description(describe_log), void(expect_lossy_cut),
                  all_progress(get_topic_progress), offsets_committed(save_light_offsets),
                  committed_offsets(look_up_offsets), void(save_broadcast_member),
                  broadcast_members(load_broadcast_members),
                  broadcast_member_list(list_broadcast_members)>;

using whole_log_handle =
  extended_handle<commit_log_handle, send_receipt(confirm_log), retention_done(run_retention)>;

using whole_group_handle =
  extended_handle<consumer_group_handle, offsets_committed(remove_group_topic),
                  lite_topics_synced(sync_lite_topics), popped_lite(pop_lite),
                  popped_settled(reclaim_popped), unfinished_messages(get_unfinished),
                  group_publication(publish_group), void(read_policy_changed)>;

using whole_producer_group_handle =
  extended_handle<producer_group_handle, group_joined(join_as_user),
                  transactions_checked(find_producer), void(report_when_empty)>;

using whole_registry_handle =
  extended_handle<name_server_handle, broker_registered(register_replica),
                  broker_registered(register_in_zone), void(advertise_address)>;

using whole_role_handle =
  extended_handle<duty_keeper_handle, reign(force_master), site_replica(move_site)>;

} // namespace cafmq
