#include "actors/broker/store/sealed/size_expiry.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <queue>
#include <vector>

#include "actors/broker/shared/step_limit.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "actors/broker/store/sealed/topic_sizes.hpp"
#include "actors/broker/store/sealed/unread_messages.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/tier/tier_location.hpp"
#include "actors/rules/advised_command.hpp"

namespace cafmq {

namespace {

/// What a visit to a queue costs of the budget.
constexpr unit_budget units_per_queue_visit = 64;

queue_offset first_unconsumed(const store_contents& contents, const consumer_positions& consumers,
                              const stored_queue& queue) {
  const auto end = queue.units.shown_max();
  const auto unread = consumers.first_unread(queue.name);
  auto first = unread ? std::min(unread->offset, end) : end;
  if (may_feed_light_queues(contents, queue.name.topic)) { // `pass_light_messages` has found it
    const queue_offset passed{queue.units.sizes.first_unconsumed};
    first = unread && unread->group.value.empty() ? passed : std::min(first, passed);
  }
  first = std::max(first, first_kept(queue));
  if (const auto uploaded = contents.sealed.uploaded(queue);
      uploaded.entry != nullptr && contents.has_tier())
    first = std::max(first, uploaded.entry->end);
  return first;
}

/// Only its record says whether a message is in light queues, whose groups must have passed it,
/// too.
void pass_light_messages(const store_contents& contents, const consumer_positions& consumers,
                         const stored_queue& queue, unit_budget& budget) {
  constexpr unit_budget units_per_record = 32;
  const auto unread = consumers.first_unread(queue.name);
  const bool has_no_group = unread && unread->group.value.empty();
  auto end = queue.units.shown_max();
  if (unread && !has_no_group) end = std::min(end, unread->offset);
  auto& passed = queue.units.sizes.first_unconsumed;
  const auto pass = [&](queue_offset offset, const queue_unit& unit) {
    const auto found = offset < end ? read_record(contents, unit.position) : std::nullopt;
    if (!found) return offset < end; // a corrupt one passes with the next
    const auto reading = light_reading_of(consumers, found->record);
    if (reading.has_readers ? !reading.waiting.value.empty() : has_no_group) return false;
    passed = offset.value + 1;
    return (budget -= units_per_record) >= 0;
  };
  static_cast<void>(
    for_each_unit(contents, queue.name, std::max(queue_offset{passed}, first_kept(queue)), pass));
}

/// A replica moves the start at other moments than its master. So a group can begin at a message
/// that only this one has let expire.
void yield_to_groups(const store_contents& contents, const consumer_positions& consumers,
                     const stored_queue& queue) {
  const auto unread = consumers.first_unread(queue.name);
  if (!unread || unread->group.value.empty() || (unread->offset.value == 0 && !contents.is_copy))
    return;
  auto& sizes = queue.units.sizes;
  for (auto* start : {&sizes.first_readable, &sizes.first_kept})
    *start = std::min(start->load(), unread->offset.value);
}

/// Later messages may be owed to a group that has only joined another broker so far.
queue_offset end_of_synced(const stored_queue& queue, const peer_sync& peers) {
  if (peers.log_end == peer_sync{}.log_end) return queue.units.shown_max();
  const auto found = queue.units.first_at_or_behind(peers.log_end);
  return found ? *found : queue_offset{};
}

/// Reads the units of a queue that may expire, a growing number at a time.
class expiry_cursor {
public:
  expiry_cursor(const store_contents& contents, const stored_queue& queue, queue_offset end)
      : contents_(&contents), queue_(&queue), start_(first_kept(queue)), end_(end) {}

  /// Null: there is none, or the disk does not answer.
  const queue_unit* oldest() {
    if (units_.empty() && start_ < end_) read_more();
    return units_.empty() ? nullptr : &units_.front().second;
  }
  /// Pre: `oldest` has returned one.
  void expire_oldest() {
    start_ = units_.front().first + 1;
    units_.pop_front();
  }
  queue_offset start() const { return start_; }

private:
  void read_more() {
    constexpr std::size_t count_max = 4'096;
    static_cast<void>(for_each_unit(*contents_, queue_->name, start_,
                                    [this](queue_offset offset, const queue_unit& unit) {
                                      if (offset < end_) units_.emplace_back(offset, unit);
                                      return offset < end_ && units_.size() < count_;
                                    }));
    count_ = std::min(count_ * 16, count_max);
  }

  const store_contents* contents_;
  const stored_queue* queue_;
  queue_offset start_;
  queue_offset end_;
  std::size_t count_ = 1;
  std::deque<std::pair<queue_offset, queue_unit>> units_;
};

/// In log order. The newest message stays, even if it is larger than the limit.
void expire_down_to(std::vector<expiry_cursor>& cursors, std::int64_t bytes, std::int64_t limit,
                    unit_budget& budget) {
  using candidate = std::pair<log_position, std::size_t>;
  std::priority_queue<candidate, std::vector<candidate>, std::greater<>> oldest;
  const auto offer = [&](std::size_t index) {
    if (const auto* unit = cursors[index].oldest()) oldest.emplace(unit->position, index);
  };
  for (std::size_t i = 0; i < cursors.size(); ++i)
    offer(i);
  while (bytes > limit && !oldest.empty() && --budget >= 0) {
    const auto index = oldest.top().second;
    oldest.pop();
    bytes -= cursors[index].oldest()->record_bytes();
    if (bytes <= 0) return;
    cursors[index].expire_oldest();
    offer(index);
  }
}

/// Messages that were popped and are not acknowledged stay readable, as with a retention.
void set_size_start(const store_contents& contents, const consumer_positions& consumers,
                    const stored_queue& queue, queue_offset start) {
  auto readable = start;
  if (const auto popped = start.value > 0 ? consumers.popped(queue.name) : nullptr)
    readable = std::min(readable, *popped->begin());
  for (const auto& range : consumers.maybe_popped(contents, queue.name))
    readable = std::min(readable, range.begin);
  queue.units.sizes.first_kept = start.value;
  queue.units.sizes.first_readable = readable.value;
}

void clear_size_start(const stored_queue& queue) {
  queue.units.sizes.first_readable = 0;
  queue.units.sizes.first_kept = 0;
  queue.units.sizes.first_unconsumed = 0;
}

} // namespace

topic_backlog backlog_of(const store_contents& contents, const consumer_positions& consumers,
                         const topic_name& topic, unit_budget& budget) {
  topic_backlog result;
  std::int64_t most = 0;
  for (const auto& queue : contents.queues.of_topic(topic.value)) {
    const auto from = first_unconsumed(contents, consumers, *queue);
    const auto bytes = stored_bytes_from(contents, *queue, from, budget).value_or(0);
    result.bytes += bytes;
    if (bytes <= most) continue;
    most = bytes;
    result.slowest = consumers.first_unread(queue->name).value_or(unread_start{}).group;
  }
  return result;
}

bool size_expiry::advance(const store_contents& contents, const consumer_positions& consumers,
                          unit_budget budget) {
  const auto& limits = consumers.policies()->size_limits;
  if (!next_) release_unlimited(contents, consumers);
  for (auto at = limits.lower_bound(next_.value_or(topic_name{})); at != limits.end(); ++at) {
    next_ = at->first;
    if (budget <= 0) return true;
    apply(contents, consumers, at->first, at->second, budget);
    if (budget < 0) return true;
  }
  next_.reset();
  has_passed_ = true;
  return false;
}

void size_expiry::release_unlimited(const store_contents& contents,
                                    const consumer_positions& consumers) {
  // If as many limits were added as removed, the next pass notices it.
  if (applied_.size() > entries_per_step
      && applied_.size() <= consumers.policies()->size_limits.size())
    return;
  std::erase_if(applied_, [&](const auto& one) {
    if (consumers.policies()->size_limits.contains(one.first)) return false;
    for (const auto& queue : contents.queues.of_topic(one.first.value))
      clear_size_start(*queue);
    return true;
  });
}

void size_expiry::apply(const store_contents& contents, const consumer_positions& consumers,
                        const topic_name& topic, const size_limit& limit, unit_budget& budget) {
  const auto queues = contents.queues.of_topic(topic.value);
  std::int64_t versions = 0;
  for (const auto& queue : queues)
    versions += queue->units.sizes.version();
  auto& applied =
    applied_.try_emplace(topic, applied_limit{limit, versions, !has_passed_}).first->second;
  // What only the former limit has expired returns, as long as the store has it.
  if (versions != applied.versions || limit.bytes > applied.limit.bytes) {
    for (const auto& queue : queues)
      clear_size_start(*queue);
    applied.is_repeating = true;
  }
  applied.limit = limit;
  applied.versions = versions;

  const auto peers = contents.is_copy ? peer_sync{} : consumers.peers();
  std::int64_t bytes = 0;
  std::vector<expiry_cursor> cursors;
  for (const auto& queue : queues) {
    if (!limit.expires_oldest) yield_to_groups(contents, consumers, *queue);
    if (may_feed_light_queues(contents, topic))
      pass_light_messages(contents, consumers, *queue, budget);
    const auto unconsumed = first_unconsumed(contents, consumers, *queue);
    queue->units.sizes.first_unconsumed = unconsumed.value;
    const auto own = stored_bytes_from(contents, *queue, first_kept(*queue), budget);
    if (!own) return;
    bytes += *own;
    cursors.emplace_back(contents, *queue,
                         limit.expires_oldest ? queue->units.shown_max()
                                              : std::min(unconsumed, end_of_synced(*queue, peers)));
  }
  if (bytes > limit.bytes && !contents.has_tier() && !lacks_tier_location(contents)
      && !peers.is_pending)
    expire_down_to(cursors, bytes, limit.bytes, budget);
  for (std::size_t i = 0; i < queues.size(); ++i) {
    const auto& queue = *queues[i];
    const auto former = first_kept(queue), start = cursors[i].start();
    if (start > former && !applied.is_repeating) note_dropped(consumers, queue.name, former, start);
    set_size_start(contents, consumers, queue,
                   start > former ? start : queue_offset{queue.units.sizes.first_kept});
  }
  if (budget < 0) return;
  if (!peers.is_pending) applied.is_repeating = false;
  budget = std::max<unit_budget>(budget - (1 + std::ssize(queues)) * units_per_queue_visit, 0);
}

void size_expiry::note_dropped(const consumer_positions& consumers, const local_queue& queue,
                               queue_offset begin, queue_offset end) {
  for (const auto& unread : find_unread(consumers, queue, begin, end)) {
    auto text = "unread messages of topic " + queue.topic.value
                + " expired at its size limit; raise the limit with "
                + advised_command("topic update", {queue.topic.value}, "--size-limit SIZE")
                + ", or delete the groups that are unused";
    if (dropped_.empty() || dropped_.back().sentence != text)
      dropped_.push_back({store_alert::expired_unread, 0, std::move(text)});
    dropped_.back().messages += unread.messages;
  }
}

} // namespace cafmq
