#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ordering.hpp"

namespace cafmq {

/// Where a broker's queues ended when it adopted a layout.
struct layout_barrier {
  std::int64_t version = 0;
  std::vector<std::int64_t> offsets{}; ///< by queue id
  std::set<std::string> holders{};     ///< the brokers that have messages of earlier versions

  bool operator==(const layout_barrier&) const = default;
  queue_offset offset_in(queue_id queue) const {
    const auto at = static_cast<std::size_t>(queue.value);
    return {at < offsets.size() ? offsets[at] : 0};
  }
};

/// What a broker stores about the layout of a topic.
struct layout_record {
  // A topic is copied with its attributes. These two show whose record this is.
  std::string broker{};
  wall_time_ms topic_created = 0;

  queue_layout layout{};
  bool is_agreed = false; ///< all its brokers have adopted it, and the last barrier is complete
  std::vector<layout_barrier> barriers{}; ///< oldest first
  /// Release 1.x has stored it. Its gRPC producers had another hash, so a barrier must follow.
  bool has_former_hash = false;
  /// Until then, a deduplication key can be on a broker that its home does not know of.
  wall_time_ms keys_until = 0;
  std::int64_t site_generation = 0; ///< the last one that `keys_until` accounts for

  bool operator==(const layout_record&) const = default;
};

std::string encode_layout_record(const layout_record& record);
/// An empty one if the text is not valid.
layout_record decode_layout_record(std::string_view text);

} // namespace cafmq
