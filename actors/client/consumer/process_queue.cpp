#include "actors/client/consumer/process_queue.hpp"

#include <algorithm>
#include <cassert>
#include <iterator>

#include "config/planted_bug.hpp"

namespace cafmq {

run_id process_queue::add(record_run run) {
  assert(run.all.count > 0 && run.first >= next_ && run.last >= run.first);
  messages_ += run.all.count;
  bytes_ += run.all.bytes();
  last_ = run.last;
  next_ = run.last + 1;
  range all{run.all.begin, run.all.end};
  runs_.push_back({std::move(run), {all}});
  return {front_id_ + static_cast<std::int64_t>(runs_.size()) - 1};
}

void process_queue::advance(queue_offset next) { next_ = std::max(next_, next); }

void process_queue::finish(run_id id, const batch_part& part,
                           const std::vector<straggler>& failed) {
  if (part.empty()) return;
  auto* found = entry_of(id);
  assert(found);
  auto& open = found->open;
  auto i = std::find_if(open.begin(), open.end(), [&](const range& unfinished) {
    return unfinished.begin <= part.begin && part.end <= unfinished.end;
  });
  assert(i != open.end());
  range behind{part.end, i->end};
  i->end = part.begin;
  if (i->begin == i->end)
    i = open.erase(i);
  else
    ++i;
  if (behind.begin < behind.end) open.insert(i, behind);

  messages_ -= part.count;
  bytes_ -= part.bytes();
  for (const auto& message : failed) {
    if (!stragglers_.emplace(message.offset, message.bytes).second) continue;
    ++messages_;
    bytes_ += message.bytes;
  }
  if (open.empty()) found->run.records = {};
  while (!runs_.empty() && runs_.front().open.empty()) {
    runs_.pop_front();
    ++front_id_;
  }
}

void process_queue::finish_straggler(queue_offset offset) {
  auto i = stragglers_.find(offset);
  assert(i != stragglers_.end());
  --messages_;
  bytes_ -= i->second;
  stragglers_.erase(i);
}

const record_run* process_queue::find(run_id id) const {
  auto* found = const_cast<process_queue*>(this)->entry_of(id);
  return found && !found->open.empty() ? &found->run : nullptr;
}

std::optional<process_queue::front> process_queue::head() const {
  if (runs_.empty()) return std::nullopt;
  const auto& oldest = runs_.front().open.front();
  return front{{front_id_}, {oldest.begin, oldest.end, 0}};
}

queue_offset process_queue::committable() const {
  auto smallest = next_;
  if (!runs_.empty())
    smallest = offset_at(runs_.front().run.records, runs_.front().open.front().begin);
  if (stragglers_.empty() || planted(bug::commit_past_unfinished)) return smallest;
  return std::min(smallest, stragglers_.begin()->first);
}

pull_permit process_queue::permit(const flow_limits& limits) const {
  if (messages_ > limits.messages) return pull_permit::too_many_messages;
  if (bytes_ > limits.bytes) return pull_permit::too_many_bytes;
  if (limits.span > 0 && span() > limits.span) return pull_permit::span_too_wide;
  return pull_permit::granted;
}

void process_queue::check_invariants() const {
  std::int64_t bytes = 0;
  for (const auto& [run, open] : runs_)
    for (const auto& unfinished : open) {
      assert(unfinished.begin < unfinished.end && unfinished.end <= run.all.end);
      bytes += unfinished.end - unfinished.begin;
    }
  for (const auto& [offset, size] : stragglers_)
    bytes += size;
  assert(bytes == bytes_ && messages_ >= 0 && (messages_ == 0) == (bytes_ == 0));
  assert(runs_.empty() || !runs_.front().open.empty());
  assert(committable() <= next_);
  static_cast<void>(bytes);
}

process_queue::entry* process_queue::entry_of(run_id id) {
  auto index = id.value - front_id_;
  if (index < 0 || index >= static_cast<std::int64_t>(runs_.size())) return nullptr;
  return &runs_[static_cast<std::size_t>(index)];
}

} // namespace cafmq
