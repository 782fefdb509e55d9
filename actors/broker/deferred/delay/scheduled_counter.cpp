#include "actors/broker/deferred/delay/scheduled_counter.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

#include "messages/codec/delayed_records.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

std::uint32_t hash_of_topic(std::string_view topic) {
  return static_cast<std::uint32_t>(std::hash<std::string_view>{}(topic));
}

} // namespace

delayed_count scheduled_counter::count(const source& queue, std::int64_t unfinished) {
  drop_deleted(queue);
  read_new(queue);
  if (is_changed_) recount();
  const auto unread = std::max<std::int64_t>(unfinished - counted_.messages, 0);
  return {unfinished, counted_.scheduled + unread, counted_.retries};
}

void scheduled_counter::finish(queue_offset offset) {
  const auto found = std::ranges::lower_bound(entries_, offset, {}, &entry::offset);
  if (found == entries_.end() || found->offset != offset) return;
  found->kind = entry_kind::finished;
  is_changed_ = true;
}

void scheduled_counter::finish_before(queue_offset end) {
  const auto rest = std::ranges::lower_bound(entries_, end, {}, &entry::offset);
  is_changed_ |= rest != entries_.begin();
  entries_.erase(entries_.begin(), rest);
}

/// All entries were read before these deletions, so they belong to the deleted topics.
void scheduled_counter::drop_deleted(const source& queue) {
  std::set<std::uint32_t> deleted;
  for (const auto& [topic, end] : queue.deletions.log_ends)
    if (const auto known = deletions_.log_ends.find(topic);
        known == deletions_.log_ends.end() || known->second < end)
      deleted.insert(hash_of_topic(topic));
  deletions_ = queue.deletions;
  if (deleted.empty()) return;
  for (auto& one : entries_)
    if (one.kind <= entry_kind::retry && deleted.contains(one.topic))
      one.kind = entry_kind::dropped;
  is_changed_ = true;
}

void scheduled_counter::read_new(const source& queue) {
  std::vector<queue_offset> offsets;
  for (auto at = queue.first_open(next_); at < queue.end && offsets.size() < reads_max;
       at = queue.first_open(at + 1))
    offsets.push_back(at);
  has_backlog_ = offsets.size() == reads_max;
  if (offsets.empty()) return;
  for (std::size_t done = 0; done < offsets.size(); ++done) // the step passes a corrupt record
    done += queue.read_records(std::span{offsets}.subspan(done),
                               [this](const record_view& record) { add(record); });
  next_ = offsets.back() + 1;
  is_changed_ = true;
}

void scheduled_counter::add(const record_view& record) {
  const auto topic = own_topic_of(record.properties);
  entry added{record.offset, std::hash<std::string>{}(recall_name(record.properties)),
              hash_of_topic(topic),
              is_retry_topic({topic}) ? entry_kind::retry : entry_kind::scheduled,
              mark_of(record).window.count() > 0};
  if (timer_code(record.properties) < 0)
    added.kind = entry_kind::recall;
  else if (topic.empty() || deletions_.covers(topic, record.position))
    added.kind = entry_kind::dropped;
  entries_.push_back(added);
}

void scheduled_counter::recount() {
  std::erase_if(entries_, [](const entry& one) { return one.kind == entry_kind::finished; });
  if (entries_.size() < entries_.capacity() / 4) entries_.shrink_to_fit();
  std::unordered_map<std::uint64_t, queue_offset> last_recalls;
  for (const auto& one : entries_)
    if (one.kind == entry_kind::recall) last_recalls[one.name] = one.offset;
  counted_ = {std::ssize(entries_)};
  for (const auto& one : entries_) {
    if (one.kind > entry_kind::retry) continue;
    if (const auto recall = last_recalls.find(one.name);
        recall != last_recalls.end() && (!one.holds_key || recall->second > one.offset))
      continue;
    ++(one.kind == entry_kind::retry ? counted_.retries : counted_.scheduled);
  }
  is_changed_ = false;
}

} // namespace cafmq
