#include "actors/broker/consumer_group/offset_table.hpp"

#include <utility>

#include "config/planted_bug.hpp"

namespace cafmq {

offset_table::offset_table(const std::vector<queue_position>& stored, log_past past)
    : past_(std::move(past)) {
  for (const auto& position : stored)
    commit(position);
  changed_.clear();
}

offset_table::outcome offset_table::commit(const queue_position& position) {
  const auto& [queue, offset, history] = position;
  if (offset < queue_offset{0}) return outcome::kept;
  const auto epoch = past_.epoch_after(history.log_epoch);
  const auto is_from_before = history.log_epoch != 0 && history.log_epoch != epoch;
  progress now{past_.settle(queue, offset, history.log_epoch), {history.topic_created, epoch}};
  const auto result = now.offset == offset ? outcome::kept : outcome::set_back;
  if (planted(bug::commit_beyond_end) && offset.value > 0) now.offset = now.offset + 1;
  auto known = offsets_.find(queue);
  if (known == offsets_.end()) {
    if (offsets_.size() >= queues_max) return outcome::no_room;
    offsets_.emplace(queue, now);
  } else {
    if (is_from_before && now.offset <= known->second.offset) return result;
    if (known->second == now) return result;
    known->second = now;
  }
  changed_.insert(queue);
  return result;
}

bool offset_table::merge(const queue_position& theirs, precedence rule) {
  const auto here = find(theirs.queue);
  const auto offset = past_.settle(theirs.queue, theirs.offset, theirs.history.log_epoch);
  if (offset == here.offset || (rule == precedence::higher && offset < here.offset)) return false;
  auto settled = theirs;
  settled.offset = offset;
  settled.history.log_epoch = past_.epoch_after(theirs.history.log_epoch);
  return commit(settled) != outcome::no_room;
}

bool offset_table::forget(const topic_name& topic) {
  std::erase_if(changed_, [&](const auto& queue) { return queue.topic == topic; });
  return std::erase_if(offsets_, [&](const auto& one) { return one.first.topic == topic; }) > 0;
}

offset_table::progress offset_table::find(const local_queue& queue) const {
  auto known = offsets_.find(queue);
  return known == offsets_.end() ? progress{} : known->second;
}

std::vector<queue_position> offset_table::positions() const {
  std::vector<queue_position> result;
  result.reserve(offsets_.size());
  for (const auto& [queue, at] : offsets_)
    result.push_back({queue, at.offset, at.history});
  return result;
}

std::vector<queue_position> offset_table::take_changes() {
  std::vector<queue_position> result;
  result.reserve(changed_.size());
  for (const auto& queue : changed_)
    result.push_back(position_of(queue));
  changed_.clear();
  return result;
}

} // namespace cafmq
