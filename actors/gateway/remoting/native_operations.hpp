#pragma once

#include <type_traits>

#include "messages/handles.hpp"

namespace cafmq::gateway {

template <class... Requests>
struct operation_list {};

/// What a broker serves in a `request_code::native_request`. Replication is not among it.
using native_operations = operation_list<
  pop_messages, settle_popped, join_consumer_group, leave_consumer_group, return_messages,
  end_transactions, recall_message, recall_in_topic, list_scheduled, view_message, query_messages,
  get_topic_configs, get_topic_stats, update_topic, delete_topic, list_groups, describe_group,
  update_group, delete_group, reset_offsets, list_transactions, get_broker_status, get_traffic,
  get_settings, access_request, get_controller_status, promote_member, change_settings,
  get_drain_status, get_controller_set, change_controllers, forget_reign, configure_group,
  describe_lanes, get_group_config, get_store_findings, list_replicas, get_lag, remove_group_topic>;

template <class Request, class... Others>
inline constexpr bool is_one_of = (std::is_same_v<Request, Others> || ...);

template <class Request>
inline constexpr bool is_for_controller =
  is_one_of<Request, get_controller_status, promote_member, get_controller_set, change_controllers,
            forget_reign, list_replicas>;

} // namespace cafmq::gateway
