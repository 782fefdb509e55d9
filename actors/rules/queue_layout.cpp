#include "actors/rules/queue_layout.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "messages/codec/record.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "messages/topic_route.hpp"

namespace cafmq {

std::int64_t version_of(const queue_layout& layout) {
  std::int64_t sum = 0;
  for (const auto& [broker, share] : layout)
    sum += share.revision;
  return sum;
}

void merge_layout(queue_layout& into, const queue_layout& other) {
  for (const auto& [broker, share] : other)
    into[broker] = std::max(into[broker], share);
}

void set_share(queue_layout& layout, const broker_name& broker, std::int32_t queues,
               bool is_retired) {
  auto& share = layout[broker];
  if (share.revision == 0 || share.queues != queues || share.is_retired != is_retired)
    share = {share.revision + 1, queues, is_retired};
}

bool is_removed_in(const queue_layout& layout, const broker_name& broker,
                   const layout_share& share) {
  const auto found = layout.find(broker);
  return found != layout.end() && found->second.is_removed
         && found->second.revision > share.revision;
}

/// FNV-1a. Clients of all releases must get the same value.
std::int64_t fingerprint_of(const std::vector<queue_route>& route) {
  std::uint64_t hash = 14'695'981'039'346'656'037ULL;
  const auto add = [&](std::uint64_t value) { hash = (hash ^ value) * 1'099'511'628'211ULL; };
  for (const auto& part : route) {
    if ((part.perm & permission::write) == 0 || part.write_queues <= 0) continue;
    for (const char one : part.broker.value)
      add(static_cast<unsigned char>(one));
    add(0);
    add(static_cast<std::uint64_t>(part.write_queues));
  }
  return static_cast<std::int64_t>((hash >> 2U) + 1);
}

std::int64_t fingerprint_of(const queue_layout& layout) {
  return fingerprint_of(queues_of(layout));
}

std::vector<queue_route> queues_of(const queue_layout& layout) {
  std::vector<queue_route> result;
  for (const auto& [broker, share] : layout)
    if (share.queues > 0) result.push_back({broker, 0, share.queues, permission::write});
  return result;
}

bool needs_layout(const topic_config& topic) {
  const auto type = type_of(topic);
  return type == message_type::fifo || type == message_type::lite
         || topic.attributes.contains(static_mapping_attribute)
         || topic.attributes.contains(deduplication_attribute);
}

bool has_layout(const topic_config& topic) {
  return topic.attributes.contains(layout_attribute) || needs_layout(topic);
}

layout_record layout_record_of(const topic_config& topic, const std::string& broker) {
  const auto text = topic.attributes.find(layout_attribute);
  auto record =
    text == topic.attributes.end() ? layout_record{} : decode_layout_record(text->second);
  if (record.broker == broker && record.topic_created == topic.created) return record;
  return {broker, topic.created, std::move(record.layout)};
}

bool has_adopted(const layout_record& record, const queue_layout& layout) {
  return record.layout == layout && (record.is_agreed || !record.barriers.empty());
}

void adopt_layout(layout_record& record, queue_layout layout, std::vector<std::int64_t> ends) {
  auto& barriers = record.barriers;
  // Nothing was stored by a layout that was never agreed.
  if (!std::exchange(record.is_agreed, false) && !barriers.empty()) barriers.pop_back();
  barriers.push_back({version_of(layout), std::move(ends)});
  record.layout = std::move(layout);
  record.has_former_hash = false;
}

void agree_on_layout(layout_record& record, std::set<std::string> holders) {
  assert(!record.is_agreed && !record.barriers.empty());
  record.is_agreed = true;
  if (holders.empty()) return record.barriers.clear();
  record.barriers.back().holders = std::move(holders);
}

const layout_barrier* barrier_before(const layout_record& record, std::int64_t version) {
  const auto found =
    std::ranges::lower_bound(record.barriers, version, {}, &layout_barrier::version);
  return found == record.barriers.end() ? nullptr : &*found;
}

std::map<std::int64_t, queue_offset> barriers_in(const layout_record& record, queue_id queue) {
  std::map<std::int64_t, queue_offset> result;
  queue_offset at{0};
  for (const auto& one : record.barriers) {
    at = std::max(at, one.offset_in(queue));
    result.emplace_hint(result.end(), one.version, at);
  }
  return result;
}

barrier_load barrier_load_of(const layout_record& record) {
  constexpr std::size_t offsets_max = 65'536, barriers_max = 64, reserve_factor = 8;
  std::size_t size = 0;
  for (const auto& one : record.barriers)
    size += std::max(one.offsets.size(), offsets_max / barriers_max);
  if (record.barriers.size() < 3 || size < offsets_max / 2) return barrier_load::low;
  if (size < offsets_max) return barrier_load::high;
  return size < reserve_factor * offsets_max ? barrier_load::full : barrier_load::exhausted;
}

caf::error check_barrier_room(const topic_config& before, const topic_config& after,
                              const std::string& broker) {
  // A topic can always be made writable again.
  if (!has_layout(before) || !before.writable()
      || (after.writable() && after.write_queues == before.write_queues)
      || barrier_load_of(layout_record_of(before, broker)) < barrier_load::full)
    return {};
  return make_error(errc::no_permission, "topic " + after.topic.value + " " + too_many_barriers);
}

} // namespace cafmq
