#include "actors/broker/shared/cut_table.hpp"

#include "actors/broker/shared/broadcast_members.hpp"

namespace cafmq {

bool cut_table::apply(const cut_changes& changes) {
  bool has_changed = false;
  for (const auto& cut : changes.cuts) {
    if (cut.epoch <= (cuts_.empty() ? 0 : cuts_.back().epoch)) continue;
    if (cuts_.size() >= cuts_max) cuts_.erase(cuts_.begin());
    cuts_.push_back(cut);
    has_changed = true;
  }
  for (const auto& reader : changes.readers) {
    auto& known = readers_[reader.group];
    const auto key = key_of(reader);
    if (reader.queue.id == membership_queue && reader.cut_epoch == membership_ended) {
      has_changed |= known.erase(key) > 0;
      continue;
    }
    if (reader.is_broadcasting && known.size() >= broadcast_readers_max && !known.contains(key))
      known.erase(known.begin());
    if (reader.queue.id == membership_queue) topics_.add(reader.group, {});
    topics_.add(reader.group, reader.queue.topic);
    has_changed |= std::exchange(known[key], reader) != reader;
  }
  return has_changed;
}

void cut_table::forget(const group_name& group) {
  readers_.erase(group);
  topics_.remove(group);
}

void cut_table::forget(const topic_name& topic) {
  if (topic.value.empty()) return;
  for (const auto& group : topics_.groups_of(topic))
    std::erase_if(readers_.at(group), [&](const auto& one) {
      return one.second.queue.topic == topic && one.second.queue.id != membership_queue;
    });
  const auto kept = members_of(topic);
  topics_.remove(topic);
  for (const auto& row : kept)
    topics_.add(row.group, topic);
}

std::vector<checked_reader> cut_table::members() const {
  std::vector<checked_reader> result;
  for (const auto& group : topics_.groups_of({}))
    for (const auto& [key, row] : readers_.at(group))
      if (row.queue.id == membership_queue) result.push_back(row);
  return result;
}

std::vector<checked_reader> cut_table::members_of(const topic_name& topic) const {
  const local_queue queue{topic, membership_queue};
  std::vector<checked_reader> result;
  for (const auto& group : topics_.groups_of(topic)) {
    const auto& rows = readers_.at(group);
    for (auto at = rows.lower_bound({queue, {}}); at != rows.end() && at->second.queue == queue;
         ++at)
      result.push_back(at->second);
  }
  return result;
}

cut_changes cut_table::rows_for_join(const group_name& group, const client_id& client) const {
  cut_changes result;
  const auto known = readers_.find(group);
  if (known == readers_.end()) return result;
  const auto& rows = known->second;
  for (auto first = rows.begin(); first != rows.end();) {
    auto queue = first->first.first;
    const auto from = [&](const client_id& id) { return rows.lower_bound({queue, id}); };
    const auto id_of = [&](auto at) {
      return at == rows.end() || at->first.first != queue ? nullptr : &at->first.second;
    };
    if (queue.id == membership_queue) {
      for (const auto at : same_host_entries(client, from, id_of))
        result.readers.push_back(at->second);
    } else if (const auto slowest = rows.find({queue, {slowest_member}}); slowest != rows.end()) {
      result.readers.push_back(slowest->second);
    }
    if (queue.id.value == INT32_MAX) { // no queue has this id
      ++first;
      continue;
    }
    ++queue.id.value;
    first = from({});
  }
  return result;
}

const checked_reader* cut_table::find(const checked_reader& reader) const {
  const auto known = readers_.find(reader.group);
  if (known == readers_.end()) return nullptr;
  const auto found = known->second.find(key_of(reader));
  return found == known->second.end() ? nullptr : &found->second;
}

cut_changes cut_table::snapshot(const group_name* group) const {
  cut_changes all{cuts_};
  auto [known, end] =
    group != nullptr ? readers_.equal_range(*group) : std::pair{readers_.begin(), readers_.end()};
  for (; known != end; ++known)
    for (const auto& [key, reader] : known->second)
      all.readers.push_back(reader);
  if (const auto* tracking = group != nullptr ? find(tracking_row(0)) : nullptr)
    all.readers.push_back(*tracking);
  return all;
}

} // namespace cafmq
