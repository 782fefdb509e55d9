#pragma once

#include <map>

#include "actors/broker/store/indexes/key_index.hpp"
#include "actors/broker/store/tier/tier_format.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"

namespace cafmq {

/// Collects the index object of a range.
class range_index {
public:
  using section_map = std::map<local_queue, range_table::section>;

  range_index(const tier_range& range, const delay_levels& delays);

  std::vector<tier_block>& blocks() { return table_.blocks; }
  /// Adds it to the last block. `key_seed`: of its topic.
  void add(const record_view& record, wall_time_ms time, std::int32_t key_seed);
  /// The object, whose sizes it enters in `range`. Call it once.
  byte_block encode(tier_range& range, const section_map& sections);

private:
  void add_lookup(std::uint32_t hash);

  const delay_levels& delays_;
  range_table table_;
  std::vector<std::string> pages_;
  std::vector<index_key> keys_;
};

/// Learns from the data objects of a range what its index and its catalog say about them.
class range_scan {
public:
  /// It needs the name of `range`, and its length for the size of the index.
  range_scan(const tier_range& range, const delay_levels& delays, wall_time_ms time_max);

  /// Returns its first corrupt part. Pre: the numbers grow.
  std::optional<frame_address> add(std::int64_t number, std::string_view object);

  /// From the first record to behind the last. Only its positions and times are set.
  const tier_range& extent() const { return extent_; }
  const std::map<local_queue, tier_queue>& queues() const { return queues_; }
  byte_block encode_index(tier_range& range) { return index_.encode(range, sections_); }

private:
  void add_block(std::int64_t number, const frame_address& address, const tier_frame& frame);

  tier_range extent_;
  wall_time_ms time_max_;
  std::int64_t last_number_ = -1;
  range_index index_;
  range_index::section_map sections_;
  std::map<local_queue, tier_queue> queues_;
};

} // namespace cafmq
