#pragma once

#include <optional>

#include "messages/ids.hpp"
#include "messages/topic.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Creates a topic on a broker or changes it; on disk before the answer `topic_changed`.
/// Errors: invalid_parameter, topic_exist_already (with `must_be_new`), no_permission (system
/// topic), io_error.
struct update_topic {
  topic_config config;
  bool must_be_new = false;
  /// Where set, it takes the place of `config.attributes`.
  std::optional<attribute_changes> changes{};
  /// A producer expects the topic with so many write queues. It is created as by a send, if it is
  /// not there, and the rest of `config` does not count.
  bool is_for_send = false;
};
CAFMQ_WIRE(update_topic)

struct topic_changed {
  topic_config config; ///< as it stands now
};
CAFMQ_WIRE(topic_changed)

/// Deletes a topic, its queues and all groups' offsets in them on a broker. Its records stay in the
/// log until retention. Answer: `topic_deleted`. After an io_error the topic is still there, maybe
/// without its messages, and can be deleted again.
struct delete_topic {
  topic_name topic;
  /// When the other brokers deleted it, if this one was missing then. Error: topic_exist_already,
  /// if the topic has got messages since. A topic that was created since is topic_not_exist.
  wall_time_ms missed_at = 0;
};
CAFMQ_WIRE(delete_topic)

struct topic_deleted {};
CAFMQ_WIRE(topic_deleted)

} // namespace cafmq
