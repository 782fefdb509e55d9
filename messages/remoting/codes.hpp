#pragma once

#include <cstdint>

#include "messages/errc.hpp"
#include "messages/errors.hpp"
#include "messages/send_result.hpp"

namespace cafmq::remoting {

/// What RocketMQ's clients ask for (RocketMQ: RequestCode.java).
enum class request_code : std::int32_t {
  send_message = 10,
  pull_message = 11,
  query_message = 12,
  query_consumer_offset = 14,
  update_consumer_offset = 15,
  update_topic = 17,
  update_topics = 18,
  get_all_topic_configs = 21,
  update_broker_config = 25,
  get_broker_config = 26,
  get_broker_runtime_info = 28,
  search_offset_by_timestamp = 29,
  get_max_offset = 30,
  get_min_offset = 31,
  get_earliest_message_time = 32,
  view_message_by_id = 33,
  heart_beat = 34,
  unregister_client = 35,
  send_message_back = 36,
  end_transaction = 37,
  get_consumer_list = 38,
  check_transaction_state = 39, ///< a broker to a producer
  members_changed = 40,         ///< a broker to the members of a consumer group
  lock_queues = 41,
  unlock_queues = 42,
  check_client_config = 46,
  get_kv_config = 101,
  delete_kv_config = 102,
  get_topic_route = 105,
  get_cluster_info = 106,
  update_group = 200,
  get_all_groups = 201,
  get_topic_stats = 202,
  get_consumer_connections = 203,
  get_producer_connections = 204,
  close_to_writers = 205,
  get_all_topics = 206,
  delete_group = 207,
  get_consume_stats = 208,
  delete_topic = 215,
  delete_topic_in_name_server = 216,
  reset_offsets = 222,
  update_groups = 225,
  get_groups_of_topic = 300,
  get_consume_time_span = 303,
  get_system_names = 304, ///< name servers: clusters, brokers and one of these
  get_system_topics = 305,
  clean_expired_queues = 306,
  get_running_info = 307,
  consume_directly = 309,
  send_message_v2 = 310,
  clone_group_offset = 314,
  view_stats = 315,
  clean_unused_topics = 316,
  get_broker_consume_stats = 317,
  send_batch_message = 320,
  query_consume_queue = 321,
  send_reply = 324,
  send_reply_v2 = 325,
  push_reply = 326, ///< a broker to a producer
  open_to_writers = 327,
  get_all_producers = 328,
  delete_expired_log = 329,
  get_topics_of_group = 343,
  get_subscription_of_group = 345,
  get_topic_config = 351,
  get_group = 352,
  lite_pull_message = 361,
  recall_message = 370,
  query_assignment = 400,
  set_message_request_mode = 401,
  get_all_request_modes = 402,
  update_static_topic = 513,
  get_ha_status = 907,
  get_epochs = 1'007,
  create_user = 3'001, // users, and what they may do
  update_user = 3'002,
  delete_user = 3'003,
  get_user = 3'004,
  list_users = 3'005,
  create_acl = 3'006,
  update_acl = 3'007,
  delete_acl = 3'008,
  get_acl = 3'009,
  list_acls = 3'010,
  native_request = 30'001, ///< CafMQ only: see native_request.hpp
  /// CafMQ only: as `send_batch_message`, for delays and priorities, which Apache would ignore.
  send_delayed_batch = 30'002,
  pop_message = 200'050,
  ack_message = 200'051,
  change_invisible_time = 200'053,
  pop_notification = 200'054,
  polling_info = 200'055,
  batch_ack_message = 200'151,
};

/// How an answer begins (RocketMQ: ResponseCode.java).
enum class response_code : std::int32_t {
  success = 0,
  system_error = 1,
  system_busy = 2,
  request_code_not_supported = 3,
  flush_disk_timeout = 10,
  slave_not_available = 11,
  flush_slave_timeout = 12,
  message_illegal = 13,
  service_not_available = 14,
  no_permission = 16,
  topic_not_exist = 17,
  topic_exist_already = 18,
  pull_not_found = 19,
  pull_retry_immediately = 20,
  pull_offset_moved = 21,
  query_not_found = 22,
  subscription_parse_failed = 23,
  subscription_not_exist = 24,
  subscription_group_not_exist = 26,
  invalid_parameter = 29,
  consumer_not_online = 206,
  client_silent = 207,
  no_message = 208,
  polling_timeout = 210,
  illegal_operation = 604,
};

/// What RocketMQ's clients understand of an error of ours.
response_code code_of(errc why);
/// And back: why a server has refused something.
errc errc_of(response_code code);
/// A stored message is a success with four names.
response_code code_of(send_status status);

} // namespace cafmq::remoting
