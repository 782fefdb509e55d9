#include "actors/broker/store/indexes/position_table.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace cafmq {

namespace {

// A shard is rebuilt at the higher load, and then has the lower one.
constexpr std::size_t load_percent_min = 55, load_percent_max = 80;

std::uint32_t position_tag_of(std::uint64_t hash) { return static_cast<std::uint32_t>(hash); }
std::size_t position_shard_of(std::uint64_t hash) { return hash >> 56; }

std::uint32_t whole_seconds(wall_time_ms time) {
  return static_cast<std::uint32_t>(std::clamp<wall_time_ms>(time / 1'000, 0, UINT32_MAX - 1));
}

} // namespace

template <class Visit>
std::size_t position_table::shard::probe(std::uint32_t tag, Visit visit) const {
  auto at = static_cast<std::size_t>(std::uint64_t{tag} * slots.size() >> 32);
  for (; slots[at].until_seconds != 0; at = at + 1 == slots.size() ? 0 : at + 1)
    if (slots[at].tag == tag) visit(at);
  return at;
}

void position_table::shard::put(std::size_t slot, const entry& one) {
  used += slots[slot].until_seconds == 0 ? 1 : 0;
  slots[slot] = one;
  first_expiry = std::min(first_expiry, one.until_seconds);
}

template <class Keeps>
void position_table::rebuild(shard& one, std::size_t extra, Keeps keeps) {
  auto former = std::exchange(one, {});
  std::erase_if(former.slots, [&](const entry& e) { return e.until_seconds == 0 || !keeps(e); });
  if (const auto count = former.slots.size() + extra; count > 0)
    one.slots.resize(count * 100 / load_percent_min + 2);
  for (const auto& kept : former.slots)
    one.put(one.probe(kept.tag, [](std::size_t) {}), kept);
  size_ -= former.used - one.used;
}

void position_table::add(std::uint64_t hash, log_position position, wall_time_ms until,
                         wall_time_ms now) {
  auto& one = shards_[position_shard_of(hash)];
  if ((one.used + 1) * 100 > one.slots.size() * load_percent_max)
    rebuild(one, 1, [time = whole_seconds(now)](const entry& e) { return e.until_seconds > time; });
  std::size_t same = 0, oldest = 0;
  const auto empty = one.probe(position_tag_of(hash), [&](std::size_t at) {
    if (same++ == 0 || one.slots[at].position < one.slots[oldest].position) oldest = at;
  });
  const bool has_room = same < same_hash_max;
  one.put(has_room ? empty : oldest,
          {position_tag_of(hash), whole_seconds(until) + 1, position.value});
  size_ += has_room ? 1 : 0;
  end_ = std::max(end_, position + 1);
}

bool position_table::contains(std::uint64_t hash) const {
  const auto& one = shards_[position_shard_of(hash)];
  bool is_there = false;
  if (one.used > 0) one.probe(position_tag_of(hash), [&](std::size_t) { is_there = true; });
  return is_there;
}

std::vector<log_position> position_table::find(std::uint64_t hash) const {
  const auto& one = shards_[position_shard_of(hash)];
  std::vector<log_position> found;
  if (one.used > 0)
    one.probe(position_tag_of(hash),
              [&](std::size_t at) { found.push_back({one.slots[at].position}); });
  std::ranges::sort(found, std::greater{});
  return found;
}

void position_table::truncate(log_position end) {
  if (end >= end_) return;
  for (auto& one : shards_)
    rebuild(one, 0, [=](const entry& e) { return e.position < end.value; });
  end_ = end;
}

void position_table::expire_some(wall_time_ms now) {
  constexpr std::size_t slots_per_call = 100'000;
  const auto time = whole_seconds(now);
  for (std::size_t i = 0, slots = 0; size_ > 0 && i < shards_.size() && slots < slots_per_call;
       ++i) {
    auto& one = shards_[next_to_expire_++];
    if (one.first_expiry > time) continue;
    slots += one.slots.size();
    rebuild(one, 0, [=](const entry& e) { return e.until_seconds > time; });
  }
}

std::size_t position_table::bytes() const {
  std::size_t slots = 0;
  for (const auto& one : shards_)
    slots += one.slots.capacity();
  return slots * sizeof(entry);
}

} // namespace cafmq
