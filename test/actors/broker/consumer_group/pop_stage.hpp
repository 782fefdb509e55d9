#pragma once

#include <string>

#include "actors/broker/consumer_group/popped_queue.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::test::pops {

inline constexpr popped_queue::time_point start{std::chrono::hours{1}};
inline constexpr wall_time_ms wall = 1'000'000;

struct queue_stage {
  std::vector<std::string> groups; ///< of all messages, by their offsets
  popped_queue queue;

  explicit queue_stage(std::vector<std::string> message_groups, const pop_progress& known = {})
      : groups(std::move(message_groups)), queue(known, start, wall) {}

  pulled_messages read(const popped_queue::read_range& wanted) const {
    std::vector<std::uint8_t> records;
    pulled_messages found;
    found.max = {std::ssize(groups)};
    found.next = std::min(wanted.from + wanted.count, found.max);
    for (auto offset = wanted.from; offset < found.next; offset = offset + 1) {
      const auto& group = groups[static_cast<std::size_t>(offset.value)];
      std::string properties;
      if (!group.empty()) append_property(properties, property::sharding_key, group);
      draft d;
      d.topic = "orders";
      d.body = "body";
      d.properties = properties;
      const auto at = records.size();
      encode_draft(records, d);
      stamp_record(std::span{records}.subspan(at), {{0}, offset, {}, 1, 1, 1});
      ++found.count;
    }
    if (found.count > 0) found.status = pull_status::found;
    found.records = byte_block{std::move(records)};
    return found;
  }
  void refill() {
    queue.make_room();
    if (const auto again = queue.next_again()) queue.take_again(*again, read(*again), start);
    if (const auto more = queue.next_new()) queue.take_new(*more, read(*more));
  }
  std::vector<std::int64_t> pop(pop_order order = pop_order::none, std::int32_t count = 100,
                                popped_queue::time_point now = start, std::uint32_t attempt = 0) {
    refill();
    std::vector<std::int64_t> offsets;
    const auto given = queue.give({count, 1 << 20, std::chrono::seconds{60}, order, attempt}, now);
    for_each_record(given.records.span(),
                    [&](const record_view& record) { offsets.push_back(record.offset.value); });
    return offsets;
  }
  bool done(std::int64_t offset, std::int32_t delivery = 1) {
    return queue.settle({{}, {}, 0, {offset}, delivery}, pop_outcome::done, {}, start);
  }
};

using offsets = std::vector<std::int64_t>;

} // namespace cafmq::test::pops
