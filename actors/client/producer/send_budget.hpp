#pragma once

#include <cstdint>

namespace cafmq {

/// The unacknowledged sends of a producer, against the limits of its buffer.
struct send_budget {
  std::int64_t messages_max = 0;
  std::int64_t bytes_max = 0; ///< exceeded by the last send that found room
  std::int64_t messages = 0;
  std::int64_t bytes = 0;

  /// An empty buffer takes a send of any size.
  bool has_room(std::int64_t count) const {
    return messages == 0 || (messages + count <= messages_max && bytes < bytes_max);
  }
  bool is_half_free() const { return messages <= messages_max / 2 && bytes <= bytes_max / 2; }

  void add(std::int64_t count, std::int64_t size) {
    messages += count;
    bytes += size;
  }
  void release(std::int64_t count, std::int64_t size) { add(-count, -size); }
};

} // namespace cafmq
