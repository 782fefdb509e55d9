#include "actors/broker/store/tier/tier_reading.hpp"

#include <algorithm>

#include "actors/broker/store/tier/tier_location.hpp"
#include "messages/admin.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

constexpr int read_ahead_frames = 24;
constexpr std::size_t ranges_searched_together = 16;
constexpr int lost_tables_max = 8;

bool matches_query(const record_view& record, const query_messages& query) {
  if (record.topic != query.topic.value || record.store_timestamp < query.begin
      || record.store_timestamp > query.end)
    return false;
  bool has_key = find_property(record.properties, property::unique_key) == query.key;
  for_each_key(find_property(record.properties, property::keys),
               [&](std::string_view key) { has_key |= key == query.key; });
  return has_key;
}

/// Drops the records behind those that fill a page. False: it is not full.
bool trim_to_page(std::map<log_position, byte_block>& records, std::int32_t count_max) {
  std::size_t bytes = 0;
  for (auto one = records.end(); one != records.begin();) {
    bytes += (--one)->second.size();
    if (--count_max > 0 && bytes < key_page::bytes_max) continue;
    records.erase(records.begin(), one);
    return true;
  }
  return false;
}

} // namespace

bool is_search_complete(const std::map<log_position, byte_block>& found,
                        const query_messages& query) {
  std::size_t bytes = 0;
  for (const auto& [position, record] : found) {
    if (find_property(check_record(record.span()).record.properties, property::unique_key)
        == query.key)
      return true;
    bytes += record.size();
  }
  return std::ssize(found) >= query.count_max || bytes >= key_query_bytes_max;
}

const tier_frame* tier_reader::need(const frame_address& address) {
  return access_ == nullptr ? nullptr : access_->need(address);
}

bool tier_reader::is_skipped(const frame_address& address) const {
  const bool is_gone =
    access_ != nullptr && access_->is_lost(address) && is_given_up(catalog_, address.object);
  has_skipped_ |= is_gone;
  return is_gone;
}

caf::error tier_reader::not_readable() const {
  if (access_ != nullptr && access_->failure()) return access_->failure();
  return make_error(
    error_reason::tier_unreadable,
    "the message is in tiered storage, but was not found there; run cafmq store verify");
}

/// Interpolation needs one or two tables if the traffic was even. Each third step bisects, which
/// bounds the other cases. A neighbour stands in for a table that is lost, or lacks the queue.
std::optional<tier_reader::place> tier_reader::locate(const tier_queue& queue,
                                                      queue_offset offset) {
  auto ranges = catalog_.ranges_of(queue.since, queue.last);
  auto first = queue.first, end = queue.end;
  for (int step = 1; !ranges.empty(); ++step) {
    const auto share =
      step % 3 == 0 ? 0.5 : static_cast<double>(offset - first) / static_cast<double>(end - first);
    const auto guess = std::min(
      ranges.size() - 1, static_cast<std::size_t>(share * static_cast<double>(ranges.size())));
    const tier_frame* frame = nullptr;
    const range_table::section* section = nullptr;
    auto at = guess;
    int lost = 0;
    for (std::size_t tried = 0; section == nullptr; ++tried) {
      if (tried == ranges.size())
        return lost > 0 ? std::nullopt : std::optional{place{nullptr, {}, end}};
      at = (guess + tried) % ranges.size();
      const auto address = table_address(ranges[at]);
      if ((frame = need(address)) != nullptr)
        section = frame->table.find(queue.queue);
      else if (!is_skipped(address)
               && (access_ == nullptr || !access_->is_lost(address) || ++lost > lost_tables_max))
        return std::nullopt;
    }
    if (offset < section->first) {
      ranges = ranges.first(at);
      end = std::min(end, section->first);
    } else if (offset >= section->end) {
      ranges = ranges.subspan(at + 1);
      first = std::max(first, section->end);
    } else {
      const auto blocks = frame->table.blocks_of(*section);
      const auto behind = std::ranges::upper_bound(blocks, offset, {}, &tier_block::first);
      place found{&ranges[at], {}, behind == blocks.end() ? section->end : behind->first};
      if (behind != blocks.begin() && has_object(ranges[at], *(behind - 1)))
        found.blocks = {behind - 1, blocks.end()};
      return found;
    }
  }
  return place{nullptr, {}, end};
}

caf::expected<queue_offset> tier_reader::read(const tier_queue& queue, queue_offset from,
                                              const record_visitor& visit) {
  const auto found = locate(queue, from);
  if (!found) return not_readable();
  if (found->blocks.empty()) return found->end;
  const auto address = block_address(*found->range, found->blocks.front());
  const auto* block = need(address);
  if (block == nullptr && !is_skipped(address)) return not_readable();
  auto number = static_cast<std::size_t>(from - found->blocks.front().first);
  if (block == nullptr || number >= block->records.size()) return found->end;
  auto next = from;
  while (number < block->records.size() && visit(next, block->record(number++)))
    next = next + 1;
  return from;
}

void tier_reader::read_ahead(const tier_queue& queue, queue_offset from) {
  const auto found = locate(queue, from);
  if (!found || found->blocks.empty()) return;
  int left = read_ahead_frames;
  const auto prefetch = [&](const tier_range& range, std::span<const tier_block> blocks) {
    for (auto block = blocks.begin(); block != blocks.end() && left > 0; ++block, --left)
      if (has_object(range, *block) && !is_given_up(catalog_, range.object_name(block->object)))
        access_->prefetch(block_address(range, *block));
  };
  prefetch(*found->range, found->blocks.subspan(1));
  for (const auto& range : catalog_.ranges_of(found->range->end, queue.last)) {
    if (left-- <= 0) break;
    const auto* frame = access_->prefetch(table_address(range));
    if (const auto* section = frame == nullptr ? nullptr : frame->table.find(queue.queue))
      prefetch(range, frame->table.blocks_of(*section));
  }
}

caf::expected<wall_time_ms> tier_reader::rough_time(const tier_queue& queue, queue_offset offset) {
  const auto found = locate(queue, offset);
  if (!found || found->blocks.empty()) return not_readable();
  return found->blocks.front().oldest;
}

caf::expected<queue_offset>
tier_reader::search(const tier_queue& queue, const std::function<bool(wall_time_ms)>& is_before) {
  if (!is_before(queue.first_time)) return queue.first;
  const auto ranges = catalog_.ranges_of(queue.since, queue.last);
  auto range = std::ranges::find_if_not(ranges, is_before, &tier_range::newest);
  if (is_before(queue.last_time)) return queue.end;
  const tier_frame* frame = nullptr;
  const range_table::section* section = nullptr;
  for (;; ++range) {
    if (range == ranges.end()) return queue.end;
    frame = need(table_address(*range));
    if (frame == nullptr && !is_skipped(table_address(*range))) return not_readable();
    if (frame != nullptr && (section = frame->table.find(queue.queue)) != nullptr) break;
  }
  const auto blocks = frame->table.blocks_of(*section);
  const auto block = std::ranges::find_if_not(blocks, is_before, &tier_block::newest);
  if (block == blocks.end()) return section->end;
  if (!has_object(*range, *block)) return block->first;
  const auto* records = need(block_address(*range, *block));
  if (is_skipped(block_address(*range, *block))) return block->first;
  if (records == nullptr) return not_readable();
  std::size_t older = 0;
  while (older < records->records.size()
         && is_before(check_record(records->record(older)).record.store_timestamp))
    ++older;
  return block->first + static_cast<std::int64_t>(older);
}

/// The numbers of the blocks that have this hash.
std::optional<std::vector<std::uint32_t>> tier_reader::look_up(const tier_range& range,
                                                               std::uint32_t hash) {
  const auto* slot = need(slot_address(range, hash % range.pages));
  const auto address = slot == nullptr ? std::nullopt : page_address(range, slot->contents);
  const auto* page = address ? need(*address) : nullptr;
  std::vector<std::uint32_t> blocks;
  if (page == nullptr && is_skipped(address.value_or(slot_address(range, hash % range.pages))))
    return blocks;
  if (page == nullptr) return std::nullopt;
  const auto* entries = reinterpret_cast<const std::uint8_t*>(page->contents.data());
  for (std::size_t i = 0; i + page_entry_bytes <= page->contents.size(); i += page_entry_bytes)
    if (load_big_endian<std::uint32_t>(entries + i) == hash)
      blocks.push_back(load_big_endian<std::uint32_t>(entries + i + 4));
  blocks.erase(std::unique(blocks.begin(), blocks.end()), blocks.end());
  return blocks;
}

/// Visits the unexpired records of the blocks with this hash, the newest block first. False: a
/// frame is missing.
bool tier_reader::visit_candidates(
  const tier_range& range, std::uint32_t hash, const block_filter& is_wanted,
  const std::function<void(const record_view&, std::span<const std::uint8_t>)>& visit) {
  auto numbers = look_up(range, hash);
  if (!numbers || numbers->empty()) return numbers.has_value();
  const auto* frame = need(table_address(range));
  if (frame == nullptr) return is_skipped(table_address(range));
  if (std::ranges::max(*numbers) >= frame->table.blocks.size()) return false;
  const auto& blocks = frame->table.blocks;
  std::ranges::reverse(*numbers);
  std::ranges::stable_sort(*numbers, std::greater{}, [&](auto one) { return blocks[one].newest; });
  for (const auto number : *numbers) {
    if (!has_object(range, blocks[number]) || !is_wanted(blocks[number])) continue;
    const auto* block = need(block_address(range, blocks[number]));
    if (block == nullptr && is_skipped(block_address(range, blocks[number]))) continue;
    if (block == nullptr || block->records.empty()) return false;
    const auto first = check_record(block->record(0)).record;
    const auto* queue = catalog_.find({{std::string{first.topic}}, first.queue});
    if (queue == nullptr || queue->since > range.begin) continue;
    for (auto i = block->records.size(); i-- > 0;)
      visit(check_record(block->record(i)).record, block->record(i));
  }
  return true;
}

caf::expected<byte_block> tier_reader::at(log_position position) {
  byte_block found;
  const auto take = [&](const record_view& record, std::span<const std::uint8_t> bytes) {
    if (record.position == position) found = byte_block{{bytes.begin(), bytes.end()}};
  };
  for (const auto& range : catalog_.ranges_of(position, position))
    if (!visit_candidates(
          range, lookup_hash(position), [&](const auto&) { return found.empty(); }, take))
      return not_readable();
  return found;
}

std::vector<const tier_range*> tier_reader::ranges_to_search(const query_messages& query,
                                                             log_position before) const {
  log_position first{INT64_MAX}, last;
  for (const auto& one : catalog_.queues) {
    if (one.queue.topic != query.topic) continue;
    first = std::min(first, one.since);
    last = std::max(last, one.last);
  }
  std::vector<const tier_range*> ranges;
  for (const auto& range : catalog_.ranges_of(first, last))
    if (range.begin < before && range.newest >= query.begin && range.oldest <= query.end)
      ranges.push_back(&range);
  return ranges;
}

/// The blocks of several queues overlap in the log, so their times tell which ones can add to a
/// full page.
caf::expected<key_page> tier_reader::find_page(const query_messages& query, std::int32_t key_hash) {
  const auto count_max = std::min(query.count_max, 32); // each may cost a fetch
  const auto ranges = ranges_to_search(query, query.page->before);
  const auto batch = std::span{ranges}.last(std::min(ranges.size(), ranges_searched_together));
  const auto hash = lookup_hash(key_hash);
  key_page page;
  const auto is_wanted = [&](const tier_block& block) {
    const auto is_newer = [&](const auto& one) {
      return check_record(one.second.span()).record.store_timestamp > block.newest;
    };
    return block.newest >= query.begin
           && block.oldest <= std::min(query.end, query.page->stored_max)
           && !(trim_to_page(page.records, count_max)
                && std::ranges::all_of(page.records, is_newer));
  };
  const auto take = [&](const record_view& record, std::span<const std::uint8_t> bytes) {
    if (record.position < query.page->before && matches_query(record, query))
      page.records.try_emplace(record.position, byte_block::bytes{bytes.begin(), bytes.end()});
  };
  for (const auto* range : batch)
    look_up(*range, hash); // so that their pages are fetched together
  if (batch.size() < ranges.size()) page.next = batch.front()->begin;
  for (auto range = batch.rbegin(); range != batch.rend(); ++range) {
    if (!visit_candidates(**range, hash, is_wanted, take)) return not_readable();
    if (!trim_to_page(page.records, count_max)) continue;
    page.next = page.records.begin()->first;
    break;
  }
  page.lacks_corrupt = has_skipped_;
  return page;
}

caf::expected<std::map<log_position, byte_block>>
tier_reader::find(const query_messages& query, std::int32_t key_hash, log_position before) {
  tier_access::key_search none;
  auto& state = access_ == nullptr ? none : access_->search;
  auto ranges = ranges_to_search(query, std::min(before, state.before));
  const auto hash = lookup_hash(key_hash);
  const auto is_wanted = [&](const tier_block& block) {
    return block.newest >= query.begin && block.oldest <= query.end
           && !is_search_complete(state.found, query);
  };
  const auto take = [&](const record_view& record, std::span<const std::uint8_t> bytes) {
    if (std::ssize(state.found) < query.count_max && matches_query(record, query))
      state.found.try_emplace(record.position, byte_block::bytes{bytes.begin(), bytes.end()});
  };
  while (!ranges.empty() && !is_search_complete(state.found, query)) {
    if (state.ranges >= searched_ranges_max)
      return make_error(errc::invalid_parameter,
                        "a key query searches at most " + std::to_string(searched_ranges_max)
                          + " segments in tiered storage; give a shorter time range");
    const auto batch = std::span{ranges}.last(std::min(ranges.size(), ranges_searched_together));
    for (const auto* range : batch)
      look_up(*range, hash); // so that their pages are fetched together
    for (auto range = batch.rbegin();
         range != batch.rend() && !is_search_complete(state.found, query); ++range)
      if (!visit_candidates(**range, hash, is_wanted, take)) return not_readable();
    state.before = batch.front()->begin;
    state.ranges += batch.size();
    ranges.resize(ranges.size() - batch.size());
    access_->release();
  }
  return state.found;
}

} // namespace cafmq
