#include "actors/broker/store/tier/range_index.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/java_hash.hpp"

namespace cafmq {

namespace {

/// With messages of 1 KiB, a page has about 6 KiB.
constexpr std::int64_t log_bytes_per_page = std::int64_t{256} * 1024;
constexpr std::int64_t range_pages_max = 4'096;

template <class Number>
std::string big_endian_pair(Number first, Number second) {
  std::array<std::uint8_t, 2 * sizeof(Number)> bytes{};
  store_big_endian(bytes.data(), first);
  store_big_endian(bytes.data() + sizeof(Number), second);
  return {bytes.begin(), bytes.end()};
}

} // namespace

range_index::range_index(const tier_range& range, const delay_levels& delays)
    : delays_(delays), pages_(static_cast<std::size_t>(std::clamp<std::int64_t>(
                         (range.end - range.begin) / log_bytes_per_page, 1, range_pages_max))) {}

void range_index::add(const record_view& record, wall_time_ms time, std::int32_t key_seed) {
  auto& block = table_.blocks.back();
  block.oldest = std::min(block.oldest, time);
  block.newest = std::max(block.newest, time);
  add_lookup(lookup_hash(record.position));
  keys_.clear();
  dispatch(record, delays_, key_seed, &keys_);
  for (const auto& key : keys_)
    add_lookup(lookup_hash(key.hash));
}

void range_index::add_lookup(std::uint32_t hash) {
  const auto entry = big_endian_pair(hash, static_cast<std::uint32_t>(table_.blocks.size() - 1));
  if (auto& page = pages_[hash % pages_.size()]; !page.ends_with(entry)) page += entry;
}

byte_block range_index::encode(tier_range& range, const section_map& sections) {
  for (const auto& [queue, section] : sections)
    table_.sections.push_back(section);
  const auto name = range.index_name();
  byte_block::bytes bytes;
  append_frame(bytes, name, encode_table(table_), frame_kind::table);
  range.pages = std::ssize(pages_);
  range.table_bytes = std::ssize(bytes);
  range.index_bytes = slot_address(range, range.pages).at;
  for (const auto& page : pages_) {
    const std::int64_t size = frame_header_bytes + std::ssize(page);
    append_frame(bytes, name, big_endian_pair(range.index_bytes, size), frame_kind::plain);
    range.index_bytes += size;
  }
  bytes.reserve(static_cast<std::size_t>(range.index_bytes));
  for (auto& page : pages_)
    append_frame(bytes, name, std::exchange(page, {}), frame_kind::plain);
  return byte_block{std::move(bytes)};
}

range_scan::range_scan(const tier_range& range, const delay_levels& delays, wall_time_ms time_max)
    : extent_{{INT64_MAX}, {0}, range.name, time_max}, time_max_(time_max), index_(range, delays) {}

std::optional<frame_address> range_scan::add(std::int64_t number, std::string_view object) {
  assert(number > last_number_);
  last_number_ = number;
  return for_each_block(extent_.object_name(number), object,
                        [&](const frame_address& address, const tier_frame& frame) {
                          if (!frame.records.empty()) add_block(number, address, frame);
                        });
}

void range_scan::add_block(std::int64_t number, const frame_address& address,
                           const tier_frame& frame) {
  const auto first = check_record(frame.record(0)).record;
  const local_queue name{{std::string{first.topic}}, first.queue};
  auto& blocks = index_.blocks();
  auto& section =
    sections_.try_emplace(name, range_table::section{name, first.offset, {}, std::ssize(blocks)})
      .first->second;
  auto& queue =
    queues_.try_emplace(name, tier_queue{name, first.offset, {}, first.position, {}, time_max_})
      .first->second;
  ++section.block_count;
  blocks.push_back({first.offset, number, address.at, address.bytes, time_max_, 0});
  const auto key_seed = java_hash(name.topic.value + "#");
  for (std::size_t i = 0; i < frame.records.size(); ++i) {
    const auto record = check_record(frame.record(i)).record;
    index_.add(record, std::clamp<wall_time_ms>(record.store_timestamp, 0, time_max_), key_seed);
    section.end = queue.end = record.offset + 1;
    queue.last = record.position;
    extent_.end = std::max(extent_.end, record.position + record.size);
  }
  extent_.begin = std::min(extent_.begin, first.position);
  for (auto* oldest : {&queue.first_time, &extent_.oldest})
    *oldest = std::min(*oldest, blocks.back().oldest);
  for (auto* newest : {&queue.last_time, &extent_.newest})
    *newest = std::max(*newest, blocks.back().newest);
}

} // namespace cafmq
