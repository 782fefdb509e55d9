#include "actors/rules/queue_layout.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "messages/codec/record.hpp"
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
  std::vector<queue_route> route;
  apply_layout(route, layout);
  return fingerprint_of(route);
}

void apply_layout(std::vector<queue_route>& route, const queue_layout& layout) {
  for (auto& part : route)
    part.perm &= ~permission::write;
  for (const auto& [broker, share] : layout) {
    if (share.queues == 0) continue;
    auto part = std::ranges::lower_bound(route, broker, {}, &queue_route::broker);
    if (part == route.end() || part->broker != broker) part = route.insert(part, {broker});
    part->write_queues = share.queues;
    part->perm |= permission::write;
  }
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
  if (type_of(after) != message_type::fifo || !before.writable()
      || (after.writable() && after.write_queues == before.write_queues)
      || barrier_load_of(layout_record_of(before, broker)) < barrier_load::full)
    return {};
  return make_error(errc::no_permission,
                    "FIFO topic " + after.topic.value + " " + too_many_barriers);
}

} // namespace cafmq
