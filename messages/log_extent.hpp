#pragma once

#include <cstdint>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// From `start` on the log was written in epoch `number`, up to the start of the next.
struct log_epoch {
  std::int64_t number = 0;
  log_position start;

  bool operator==(const log_epoch&) const = default;
};
CAFMQ_WIRE(log_epoch)

/// What a log holds: `begin`..`end`, and in which epochs that was written.
struct log_extent {
  log_position begin;
  log_position end;
  std::vector<log_epoch> epochs;
  std::int64_t doubtful_bytes = 0; ///< at its end: the disk has damaged some of them
  /// Producers may have had SEND_OK for all before this.
  log_position acknowledged{};
  bool has_messages = true; ///< false: only metadata, or nothing.
  log_position synced{};

  bool operator==(const log_extent&) const = default;
};
CAFMQ_WIRE(log_extent)

/// A topic was deleted when the log ended at `log_end`: its records before that are no messages any
/// more, though the log still holds them.
struct topic_deletion {
  topic_name topic;
  log_position log_end;

  bool operator==(const topic_deletion&) const = default;
};
CAFMQ_WIRE(topic_deletion)

} // namespace cafmq
