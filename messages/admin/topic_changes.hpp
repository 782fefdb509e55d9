#pragma once

#include <optional>

#include "messages/admin.hpp"

namespace cafmq {

/// Creates a topic on a broker or changes it; on disk before the answer `topic_changed`.
/// Errors: invalid_parameter, topic_exist_already (with `must_be_new`), no_permission (system
/// topic), io_error.
struct update_topic {
  topic_config config;
  bool must_be_new = false;
  /// Where set, it takes the place of `config.attributes`. It stays in the process.
  std::optional<attribute_changes> changes{};
};
CAFMQ_INSPECT(update_topic, config, must_be_new)

struct topic_changed {
  topic_config config; ///< as it stands now
};
CAFMQ_INSPECT(topic_changed, config)

/// Deletes a topic, its queues and all groups' offsets in them on a broker. Its records stay in the
/// log until retention. Answer: `topic_deleted`. After an io_error the topic is still there, maybe
/// without its messages, and can be deleted again.
struct delete_topic {
  topic_name topic;
};
CAFMQ_INSPECT(delete_topic, topic)

struct topic_deleted {};
CAFMQ_INSPECT_EMPTY(topic_deleted)

} // namespace cafmq
