#include "actors/broker/store/recovery/checkpoint_listing.hpp"

#include <cstdint>
#include <memory>
#include <utility>

namespace cafmq {

namespace {

void list_queue(store_checkpoint_contents& to, const stored_queue& queue, log_position log_begin) {
  const auto& units = queue.units;
  if (units.max().value == 0) return static_cast<void>(to.queues.erase(queue.name));
  const bool is_empty = units.min() == units.max();
  const store_checkpoint_contents::queue_range range{
    queue.name, units.min(), is_empty ? log_position{-1} : units.min_position(), units.max(),
    end_in_log(queue, log_begin)};
  if (const auto* known = to.queues.find(queue.name); known == nullptr || *known != range)
    to.queues.set(queue.name, range);
}

/// The queue of the last record; null: there is none.
std::shared_ptr<stored_queue> newest_queue(const store_contents& contents) {
  std::shared_ptr<stored_queue> newest;
  for (const auto& queue : contents.queues.all())
    if (queue->units.max().value > 0
        && (!newest || queue->units.end_position() > newest->units.end_position()))
      newest = queue;
  return newest;
}

store_checkpoint_contents with_ends(store_checkpoint_contents listed,
                                    const store_contents& contents, const stored_queue* newest) {
  if (const auto last = newest != nullptr ? newest->units.last() : std::nullopt) {
    listed.last_record = last->position;
    listed.end = last->position + last->size;
  }
  for (const auto& [begin, end] : contents.index.ranges())
    listed.index_ends.push_back(end);
  return listed;
}

} // namespace

store_checkpoint_contents list_contents(const store_contents& contents) {
  store_checkpoint_contents listed;
  for (const auto& queue : contents.queues.all())
    list_queue(listed, *queue, contents.log.begin());
  return with_ends(std::move(listed), contents, newest_queue(contents).get());
}

bool checkpoint_listing::advance(store_contents& contents, std::size_t budget) {
  if (pending_.empty() && !next_) pending_ = contents.queues.take_changed();
  for (const auto& name : contents.queues.take_changed())
    list(contents, name);
  if (std::exchange(log_begin_, contents.log.begin()) != contents.log.begin()) next_.emplace();
  for (; budget > 0 && !pending_.empty(); --budget)
    list(contents, pending_.extract(pending_.begin()).value());
  contents.queues.visit_next(
    next_, budget, [this](const stored_queue& queue) { list_queue(listed_, queue, log_begin_); });
  return !pending_.empty() || next_.has_value();
}

store_checkpoint_contents checkpoint_listing::finish(store_contents& contents) {
  advance(contents, SIZE_MAX);
  auto newest = contents.queues.find(newest_.topic.value, newest_.id);
  if (!newest || newest->units.end_position() != newest_end_) { // the last record was removed
    newest = newest_queue(contents);
    newest_ = newest ? newest->name : local_queue{};
    newest_end_ = newest ? newest->units.end_position() : log_position{};
  }
  return with_ends(listed_, contents, newest.get());
}

void checkpoint_listing::list(store_contents& contents, const local_queue& name) {
  const auto queue = contents.queues.find(name.topic.value, name.id);
  if (!queue) return static_cast<void>(listed_.queues.erase(name));
  contents.queues.watch(*queue);
  list_queue(listed_, *queue, contents.log.begin());
  if (queue->units.end_position() <= newest_end_) return;
  newest_ = name;
  newest_end_ = queue->units.end_position();
}

} // namespace cafmq
