#pragma once

#include <string>

namespace cafmq {

/// The part of `broker_config` that says who may use a broker, and how much.
struct access_config {
  /// Rate quotas of sends, each a `quota_list`; empty: no limit.
  std::string topic_message_quota{};
  std::string topic_byte_quota{};
  std::string user_message_quota{};
  std::string user_byte_quota{};
  /// RocketMQ's clients must say who they are, and may do what their user may.
  bool acl_enable = false;
  std::string plain_acl_file;           ///< empty: config/plain_acl.yml in the store's directory
  std::string init_authentication_user; ///< "name:secret", who makes the other users
  /// RocketMQ 5's two switches; `acl_enable` stands for both. Read them with the functions below.
  bool authentication_enabled = false;
  bool authorization_enabled = false;
  /// Clients need a user. Policies would be worthless for a name that nobody has verified.
  bool authenticates() const { return authentication_enabled || authorizes(); }
  /// The policies of that user apply.
  bool authorizes() const { return acl_enable || authorization_enabled; }
};

} // namespace cafmq
