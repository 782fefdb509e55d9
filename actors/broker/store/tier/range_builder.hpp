#pragma once

#include <optional>

#include "actors/broker/store/tier/range_index.hpp"
#include "actors/broker/store/tier/tier_expiry.hpp"

namespace cafmq {

struct tier_sizes {
  std::size_t block_bytes = std::size_t{1024} * 1024;
  std::size_t object_bytes = std::size_t{64} * 1024 * 1024;
  /// Smaller segments that are due together become one range of up to this size.
  std::int64_t range_bytes = std::int64_t{256} * 1024 * 1024;
};

/// Turns a range of the log, or of the retained files, into objects, one at a time. The records are
/// sorted by queue, and only topics of similar retention share an object.
class range_builder {
public:
  struct object {
    std::string name;
    byte_block contents;
  };

  /// For the range from `catalog.uploaded_until` to `end`. The caller syncs and confirms it.
  range_builder(const store_contents& contents, const tier_policy& policy, tier_catalog catalog,
                log_position end, std::string name, tier_sizes sizes);

  /// nullopt: all are made. Error: io_error.
  caf::expected<std::optional<object>> next();
  /// The catalog with this range. Pre: all objects are made.
  tier_catalog finish();

private:
  struct source {
    int retention_class = 0;
    std::shared_ptr<stored_queue> stored;
    tier_queue entry;
    queue_offset next;
    range_table::section section;
  };

  caf::expected<bool> read_block(source& from);
  void add_record(source& from, queue_offset offset, std::span<const std::uint8_t> bytes);
  object make_index();

  const store_contents& contents_;
  tier_catalog catalog_;
  tier_sizes sizes_;
  wall_time_ms time_max_;
  tier_range range_;
  std::vector<source> sources_;
  std::size_t current_ = 0;
  range_index index_;
  std::string block_;
};

} // namespace cafmq
