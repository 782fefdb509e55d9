#pragma once

#include <algorithm>
#include <doctest/doctest.h>

#include "actors/broker/consumer_group/lite_queue.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq::test::lite {

using offsets = std::vector<std::int64_t>;
using names = std::vector<std::string>;

inline constexpr wall_time_ms wall = 1'000'000;

/// A queue whose message at offset N was stored at time N + 1.
struct parent_stage {
  explicit parent_stage(names lite_topics = {}) : topics(std::move(lite_topics)) {}

  pulled_messages read(const lite_queue::read_range& asked) const {
    pulled_messages found;
    found.max = {std::ssize(topics)};
    if (asked.from < first) {
      found.status = pull_status::offset_illegal;
      found.next = first;
      return found;
    }
    found.next = std::min(asked.from + std::min(asked.count, read_count_max), found.max);
    std::vector<std::uint8_t> records;
    for (auto offset = asked.from; offset < found.next; offset = offset + 1) {
      std::string properties;
      if (const auto& name = topic_at(offset.value); !name.empty())
        append_property(properties, lite_topic_property, name);
      draft d;
      d.topic = "chats";
      d.body = "body";
      d.properties = properties;
      const auto at = records.size();
      encode_draft(records, d);
      stamp_record(std::span{records}.subspan(at), {{0}, offset, {}, offset.value + 1, 1, 1});
      ++found.count;
    }
    if (found.count > 0) found.status = pull_status::found;
    found.records = byte_block{std::move(records)};
    return found;
  }

  const std::string& topic_at(std::int64_t offset) const {
    return topics.at(static_cast<std::size_t>(offset));
  }

  void offer() {
    const std::set<client_id> members{{"member"}};
    queue.offer(
      [&](std::string_view name) {
        return std::ranges::count(wanted, name) > 0 ? &members : nullptr;
      },
      members);
  }

  /// False: it has brought no progress.
  bool read_once(bool is_new) {
    offer();
    const auto asked = is_new ? queue.next_new() : queue.next_again();
    const auto before = queue.read_mark();
    if (asked)
      is_new ? queue.take_new(*asked, read(*asked)) : queue.take_again(*asked, read(*asked), now);
    return queue.read_mark() != before;
  }

  void subscribe(names all) {
    wanted = std::move(all);
    for (const auto& name : wanted)
      queue.resume(name);
  }

  void catch_up() {
    while (read_once(true) || read_once(false))
      ++reads;
  }

  offsets give(std::uint32_t attempt = 0) {
    queue.expire(now);
    queue.repeat(attempt);
    offer();
    const auto given = queue.give({.attempt = attempt, .client = "member"}, now);
    deliveries = given.deliveries;
    offsets result;
    for_each_record(given.records.span(),
                    [&](const record_view& record) { result.push_back(record.offset.value); });
    return result;
  }

  offsets pop(std::uint32_t attempt = 0) {
    queue.expire(now);
    catch_up();
    return give(attempt);
  }

  bool settle(std::int64_t offset, pop_outcome outcome = pop_outcome::done,
              std::int32_t delivery = 1, std::chrono::milliseconds after = {}) {
    return queue.settle({parent, {}, 0, {offset}, delivery}, outcome, after, now);
  }

  /// Pops and acknowledges until nothing is left.
  offsets drain() {
    offsets result;
    for (auto some = pop(); !some.empty(); some = pop())
      for (std::size_t i = 0; i < some.size(); ++i) {
        REQUIRE(settle(some[i], pop_outcome::done, deliveries[i]));
        result.push_back(some[i]);
      }
    return result;
  }

  void seek(const std::string& name, lite_start start, std::int64_t value = 0) {
    local_lite_sync request;
    request.start = start;
    request.start_value = value;
    queue.seek(name, request, {first, {std::ssize(topics)}}, wall);
  }

  std::vector<pop_progress> saved() const {
    std::vector<pop_progress> result;
    queue.save(result, now, wall);
    return result;
  }

  void restart(queue_offset committed, const std::vector<pop_progress>& progress) {
    queue = lite_queue{{parent, 0, 0, committed}, progress, {std::ssize(topics)}, now, wall};
  }
  void restart() { restart(queue.committed(), saved()); }

  names topics; ///< of all messages, by their offsets
  names wanted;
  queue_offset first{0};
  std::int32_t read_count_max = INT32_MAX;
  int reads = 0;
  std::vector<std::int32_t> deliveries;
  local_queue parent{{"chats"}, {0}};
  lite_queue::time_point now{std::chrono::hours{1}};
  lite_queue queue{{parent, 0, 0, {0}}, {}, {0}, now, wall};
};

} // namespace cafmq::test::lite
