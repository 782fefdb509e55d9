#include "actors/broker/metadata_store/metadata_tables.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "actors/broker/metadata_store/saved_locks.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/rules/group_start.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/pop_merging.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/compaction.hpp"
#include "messages/delay.hpp"
#include "messages/topic_retention.hpp"

namespace cafmq {

namespace {

/// A group is owed the messages of a topic from its subscription on, also before its first commit.
void add_subscribed_topics(group_progress& group, const group_settings& settings,
                           const std::map<topic_name, topic_config>& topics) {
  if (!starts_by_subscription(settings)) return;
  for (const auto& one : settings.observed.start.topics) {
    const auto topic = topics.find(one.topic);
    // The creation of an awaited topic does not index the group again.
    if (topic != topics.end() ? start_in(settings.observed.start, topic->second) != &one
                              : one.topic_created != awaited_topic)
      continue;
    const local_queue first{one.topic, {0}};
    const auto at = std::ranges::lower_bound(group.offsets, first, {}, &queue_position::queue);
    if (at == group.offsets.end() || at->queue.topic != one.topic)
      group.offsets.insert(at, {first, {0}});
  }
}

/// Of the log that all offsets of a group belong to; 0: unknown.
std::int64_t epoch_of(const group_progress& progress) {
  return progress.offsets.empty() ? 0 : progress.offsets.front().history.log_epoch;
}

} // namespace

metadata_tables::metadata_tables(topics_document topics, offsets_document offsets,
                                 groups_document groups)
    : topics_(std::move(topics)), groups_(std::move(groups)), offsets_version_(offsets.version),
      offsets_others_(std::move(offsets.others)), log_epoch_(offsets.log_epoch),
      popped_(std::move(offsets.popped)), offsets_created_(std::move(offsets.topics_created)),
      log_id_(std::move(offsets.log_id)), settings_{std::move(offsets.shared_settings)} {
  for (const auto& [group, owners] : take_saved_locks(offsets_others_, offsets_version_))
    set_owners(owners);
  for (auto& [owner, queues] : offsets.offsets) {
    offsets_[owner.group][owner.topic] = std::move(queues);
    readers_.add(owner.group, owner.topic);
  }
  for (const auto& [name, topic] : topics_.topics)
    index_policy(name, topic);
  note_all_groups_changed();
}

void metadata_tables::note_all_groups_changed() {
  for (auto& group : known_groups())
    unindexed_.insert(unindexed_.end(), std::move(group));
}

void metadata_tables::index_policy(const topic_name& name, const topic_config& topic) {
  index_.set_queue_count(name, std::max(topic.read_queues, topic.write_queues));
  if (is_compacted(topic) || retention_of(topic).count() > 0 || size_limit_of(topic).bytes > 0)
    with_policy_.insert(name);
  else
    with_policy_.erase(name);
}

wall_time_ms metadata_tables::created_at(const topic_name& topic) const {
  auto known = topics_.topics.find(topic);
  return known == topics_.topics.end() ? 0 : known->second.created;
}

std::size_t metadata_tables::settle(const log_past& past) {
  std::size_t changed = 0;
  const auto then = std::exchange(log_epoch_, past.epoch());
  const auto created = std::exchange(offsets_created_, {});
  // An old table, such as topics.json.bak, says nothing of a topic that was created after it.
  for (const auto& [topic, time] : created)
    if (topics_.version.timestamp > 0 && time > topics_.version.timestamp)
      unlisted_.emplace(topic, time);
  // Without any topic, not even the broker's own, topics.json was lost, and says nothing.
  const auto knows_topics = !topics_.topics.empty();
  has_unlisted_offsets_ |= !unlisted_.empty() || (!knows_topics && !offsets_.empty());
  auto has_gone = [&](const auto& entry) {
    auto then_created = created.find(entry.first);
    if (unlisted_.contains(entry.first)) return false;
    if (has_light_prefix(entry.first.value) && then_created == created.end()) return false;
    return !topics_.topics.contains(entry.first)
           || (then_created != created.end()
               && is_other_topic(then_created->second, created_at(entry.first)));
  };
  // A question to the log for each queue, not for each group.
  std::unordered_map<topic_name, std::map<queue_id, queue_offset>> limits(topics_.topics.size());
  auto settled = [&](const local_queue& queue, queue_offset offset) {
    auto [limit, is_new] = limits[queue.topic].try_emplace(queue.id);
    if (is_new) limit->second = past.settle(queue, {INT64_MAX}, then);
    return std::min(offset, limit->second);
  };
  for (auto& [group, topics] : offsets_) {
    if (knows_topics) changed += std::erase_if(topics, has_gone);
    for (auto& [topic, queues] : topics)
      for (auto& [id, offset] : queues) {
        const auto before = std::exchange(offset, settled({topic, id}, offset));
        if (offset != before) ++changed;
      }
  }
  for (auto& [group, queues] : popped_) {
    std::erase_if(queues, [&topics = offsets_[group]](const pop_progress& one) {
      const auto known = topics.find(stored_queue_of(one.queue).topic);
      return known == topics.end() || !known->second.contains(one.queue.id);
    });
    for (auto& one : queues)
      one.cut(settled(stored_queue_of(one.queue), {INT64_MAX}));
  }
  std::erase_if(popped_, [](const auto& one) { return one.second.empty(); });
  note_all_groups_changed();
  return changed;
}

bool metadata_tables::take_topics(topics_document topics) {
  const auto before = std::exchange(topics_, std::move(topics)).topics;
  with_policy_.clear();
  index_.clear_queue_counts();
  for (const auto& [name, topic] : topics_.topics)
    index_policy(name, topic);
  note_all_groups_changed();
  std::erase_if(unlisted_, [&](const auto& one) { return topics_.topics.contains(one.first); });
  auto has_gone = [&](const auto& entry) {
    auto known = before.find(entry.first);
    return known != before.end()
           && (!topics_.topics.contains(entry.first)
               || is_other_topic(known->second.created, created_at(entry.first)));
  };
  std::size_t dropped = 0;
  for (auto& [group, its_topics] : offsets_)
    dropped += std::erase_if(its_topics, has_gone);
  // The offsets of a recovered topic must be saved with its new time of creation.
  const auto is_recovered = [&](const auto& entry) {
    return !before.contains(entry.first) && created_at(entry.first) != 0;
  };
  return dropped > 0 || std::ranges::any_of(offsets_, [&](const auto& group) {
           return std::ranges::any_of(group.second, is_recovered);
         });
}

bool metadata_tables::set_offsets(const save_offsets& changed) {
  auto is_changed = false;
  for (const auto& [queue, offset, history] : changed.positions) {
    if (offset.value < 0) continue;
    if (is_other_topic(history.topic_created, created_at(queue.topic))) continue;
    auto [known, is_new] = offsets_[changed.group][queue.topic].try_emplace(queue.id, offset);
    if (is_new) readers_.add(changed.group, queue.topic);
    is_changed |= is_new || known->second != offset;
    known->second = offset;
  }
  if (is_changed) unindexed_.insert(changed.group);
  return is_changed;
}

bool metadata_tables::set_owners(const save_owners& changed) {
  auto& known = owners_[changed.group];
  const auto is_changed = known.owners != changed.owners || known.resets != changed.resets;
  known = changed;
  for (const auto& one : known.owners)
    readers_.add(changed.group, one.queue.topic);
  for (const auto& one : known.resets)
    readers_.add(changed.group, one.queue.topic);
  if (known.owners.empty() && known.resets.empty()) owners_.erase(changed.group);
  if (is_changed) unindexed_.insert(changed.group);
  return is_changed;
}

bool metadata_tables::set_popped(const save_popped& changed) {
  auto& known = popped_[changed.group];
  const auto is_changed = known != changed.popped;
  known = changed.popped;
  if (known.empty()) popped_.erase(changed.group);
  unindexed_.insert(changed.group);
  return is_changed;
}

bool metadata_tables::forget(const forget_offsets& what) {
  if (what.topic.value.empty()) {
    const bool has_more = owners_.contains(what.group) || popped_.contains(what.group);
    return forget_group(what.group) || has_more;
  }
  if (!what.group.value.empty()) {
    unindexed_.insert(what.group);
    auto found = offsets_.find(what.group);
    return found != offsets_.end() && found->second.erase(what.topic) > 0;
  }
  for (const auto* group : index_.readers_of(what.topic)) // also those without offsets
    unindexed_.insert(group->group);
  std::size_t dropped = 0;
  for (const auto& group : readers_.groups_of(what.topic)) {
    unindexed_.insert(group);
    if (const auto found = offsets_.find(group); found != offsets_.end())
      dropped += found->second.erase(what.topic);
    const auto owners = owners_.find(group);
    if (owners == owners_.end()) continue;
    const auto is_in_topic = [&](const auto& one) { return one.queue.topic == what.topic; };
    const auto is_void = [&](const queue_owner& one) { return is_in_topic(one) && !one.is_locked; };
    dropped += std::erase_if(owners->second.owners, is_void)
               + std::erase_if(owners->second.resets, is_in_topic);
    if (owners->second.empty()) owners_.erase(owners);
  }
  readers_.remove(what.topic);
  return dropped > 0;
}

bool metadata_tables::has_offsets(const group_name& group, const topic_name& topic) const {
  const auto found = offsets_.find(group);
  return found != offsets_.end() && found->second.contains(topic);
}

std::vector<group_progress> metadata_tables::progress_in(const std::set<topic_name>& topics) const {
  std::set<group_name> groups;
  for (const auto& topic : topics)
    for (const auto& group : readers_.groups_of(topic))
      if (has_offsets(group, topic)) groups.insert(group);
  std::vector<group_progress> result;
  result.reserve(groups.size());
  for (const auto& group : groups)
    result.push_back(progress_of(group));
  return result;
}

std::size_t metadata_tables::count_light_offsets() const {
  std::size_t count = 0;
  for (auto at = offsets_.lower_bound({std::string{light_prefix}});
       at != offsets_.end() && at->first.value.starts_with(light_prefix); ++at)
    if (has_light_prefix(at->first.value)) count += at->second.size();
  return count;
}

queue_position metadata_tables::offset_of(const group_name& group, const local_queue& queue) const {
  if (!has_offsets(group, queue.topic)) return {queue, no_offset};
  const auto& queues = offsets_.at(group).at(queue.topic);
  const auto found = queues.find(queue.id);
  if (found == queues.end()) return {queue, no_offset};
  return {queue, found->second, {created_at(queue.topic), log_epoch_}};
}

std::vector<queue_position> metadata_tables::offsets_of(const group_name& group) const {
  std::vector<queue_position> result;
  auto found = offsets_.find(group);
  if (found == offsets_.end()) return result;
  for (const auto& [topic, queues] : found->second) {
    const auto created = created_at(topic);
    if (result.empty()) result.reserve(queues.size());
    for (const auto& [id, offset] : queues)
      result.push_back({{topic, id}, offset, {created, log_epoch_}});
  }
  return result;
}

group_progress metadata_tables::progress_of(const group_name& group) const {
  group_progress result{group, offsets_of(group)};
  if (auto found = owners_.find(group); found != owners_.end()) {
    result.owners = found->second.owners;
    result.resets = found->second.resets;
  }
  if (auto found = popped_.find(group); found != popped_.end()) result.popped = found->second;
  return result;
}

std::vector<group_progress> metadata_tables::progress() const {
  std::vector<group_progress> result;
  const auto groups = known_groups();
  result.reserve(groups.size());
  for (const auto& group : groups)
    result.push_back(progress_of(group));
  return result;
}

std::vector<group_name> metadata_tables::known_groups() const {
  std::vector<group_name> found;
  const auto add_keys = [&](const auto& table) {
    const auto known = std::ssize(found);
    std::ptrdiff_t at = 0;
    for (const auto& [group, value] : table) {
      while (at < known && found.begin()[at] < group)
        ++at;
      if (at == known || found.begin()[at] != group) found.push_back(group);
    }
    std::ranges::inplace_merge(found, found.begin() + known);
  };
  add_keys(groups_.groups);
  add_keys(offsets_);
  add_keys(owners_);
  return found;
}

void metadata_tables::take_groups(groups_document groups) {
  const auto before = std::exchange(groups_, std::move(groups)).groups;
  for (const auto& [group, settings] : before)
    if (!groups_.groups.contains(group)) forget_group(group);
  note_all_groups_changed();
}

/// The offsets are of the log that the master writes, so they belong to its epoch.
bool metadata_tables::take_progress(const group_progress& progress) {
  unindexed_.insert(progress.group);
  group_offsets now;
  for (const auto& [queue, offset, history] : progress.offsets) {
    now[queue.topic][queue.id] = offset;
    readers_.add(progress.group, queue.topic);
    log_epoch_ = history.log_epoch;
  }
  auto is_changed = set_owners({progress.group, progress.owners, progress.resets});
  is_changed |= set_popped({progress.group, progress.popped});
  auto& known = offsets_[progress.group];
  is_changed |= known != now;
  known = std::move(now);
  if (known.empty()) offsets_.erase(progress.group);
  return is_changed;
}

std::vector<group_name> metadata_tables::merge(const merge_progress& theirs, const log_past& past) {
  std::vector<group_name> changed;
  for (const auto& group : theirs.groups)
    if (merge_one(group, theirs.is_newer, past)) changed.push_back(group.group);
  return changed;
}

bool metadata_tables::merge_one(const group_progress& theirs, bool is_newer, const log_past& past) {
  save_offsets better{theirs.group, {}};
  const auto known = offsets_.find(theirs.group);
  auto here = [&](const local_queue& queue) {
    if (known == offsets_.end()) return no_offset;
    const auto topic = known->second.find(queue.topic);
    if (topic == known->second.end()) return no_offset;
    const auto offset = topic->second.find(queue.id);
    return offset == topic->second.end() ? no_offset : offset->second;
  };
  for (auto position : theirs.offsets) {
    position.offset = past.settle(position.queue, position.offset, position.history.log_epoch);
    if (position.offset > here(position.queue)) better.positions.push_back(position);
  }
  const auto knows_owners = owners_.contains(theirs.group);
  const auto owners_changed =
    (is_newer || !knows_owners) && set_owners({theirs.group, theirs.owners, theirs.resets});
  auto popped = progress_of(theirs.group).popped;
  for (auto one : theirs.popped) {
    one.cut(past.settle(stored_queue_of(one.queue), {INT64_MAX}, epoch_of(theirs)));
    merge_pops(popped, std::move(one), is_newer);
  }
  std::ranges::sort(popped, {}, &pop_progress::queue);
  // Later pops are logged as differences from these, so the log must get them, too.
  const bool pops_changed = set_popped({theirs.group, std::move(popped)});
  return set_offsets(better) || owners_changed || pops_changed;
}

void metadata_tables::take_delays(const delays_document& known) {
  if (known.offsets.empty()) return;
  unindexed_.insert(group_name{std::string{schedule_group}});
  readers_.add({std::string{schedule_group}}, {std::string{schedule_topic}});
  auto& queues = offsets_[{std::string{schedule_group}}][{std::string{schedule_topic}}];
  for (const auto& [level, offset] : known.offsets) {
    auto& here = queues[{level - 1}];
    here = std::max(here, offset);
  }
}

std::string metadata_tables::delays_text() const {
  delays_document document{offsets_version_, {}};
  for (const auto& position : offsets_of({std::string{schedule_group}}))
    document.offsets.emplace(position.queue.id.value + 1, position.offset);
  return document.offsets.empty() ? std::string{} : write_delays_json(document);
}

std::string metadata_tables::offsets_text(wall_time_ms now) {
  ++offsets_version_.counter;
  offsets_version_.timestamp = now;
  offsets_document document{offsets_version_, {},      offsets_others_, log_epoch_,
                            unlisted_,        popped_, log_id_,         settings_.values};
  for (const auto& [group, topics] : offsets_)
    for (const auto& [topic, queues] : topics) {
      document.offsets.emplace(group_topic{topic, group}, queues);
      if (const auto created = created_at(topic); created != 0)
        document.topics_created.emplace(topic, created);
    }
  add_saved_locks(document, owners_);
  return write_offsets_json(document);
}

std::map<topic_name, std::chrono::milliseconds> metadata_tables::retentions() const {
  std::map<topic_name, std::chrono::milliseconds> result;
  for (const auto& name : with_policy_)
    if (const auto own = retention_of(topics().at(name)); own.count() > 0)
      result.emplace(name, own);
  return result;
}

topic_policies metadata_tables::policies() const {
  topic_policies result{retentions(), {}};
  for (const auto& name : with_policy_) {
    const auto& topic = topics().at(name);
    if (is_compacted(topic)) result.compacted.insert(name);
    if (const auto limit = size_limit_of(topic); limit.bytes > 0)
      result.size_limits.emplace(name, limit);
  }
  return result;
}

std::optional<group_name> metadata_tables::index_progress(const group_name& from,
                                                          std::size_t budget) {
  std::size_t work = 0;
  for (auto at = unindexed_.lower_bound(from); at != unindexed_.end(); at = unindexed_.erase(at)) {
    if (work >= budget) return *at;
    auto next = progress_of(*at);
    work += 1 + next.offsets.size() + next.owners.size() + next.resets.size();
    for (const auto& one : next.popped)
      work += 1 + one.open.size() + one.ahead.open.size();
    const auto settings = groups().find(*at);
    if (settings != groups().end()) add_subscribed_topics(next, settings->second, topics());
    if (settings != groups().end())
      index_.set(std::move(next), &settings->second);
    else if (offsets_.contains(*at) || owners_.contains(*at))
      index_.set(std::move(next));
    else
      index_.erase(*at);
  }
  return std::nullopt;
}

const progress_index& metadata_tables::progress_for_retention() {
  index_progress({}, SIZE_MAX);
  index_.set_broadcasts(broadcast_progress_in(cuts_));
  return index_;
}

std::set<topic_name> metadata_tables::topics_awaiting_key_copies() const {
  const auto setting = [this](const char* key) {
    return settings_.values.contains(key) ? settings_.values.at(key) : std::string{};
  };
  const bool is_drained = !setting("broker.drainTo").empty();
  const auto is_pending = [retired = setting("broker.retiredBrokers")](const auto& attribute) {
    return attribute.first.starts_with(pending_keys_prefix) && attribute.second == "true"
           && !is_retired_by(retired, {attribute.first.substr(pending_keys_prefix.size())});
  };
  auto result = policies().compacted;
  std::erase_if(result, [&](const topic_name& name) {
    return !is_drained && std::ranges::none_of(topics().at(name).attributes, is_pending);
  });
  return result;
}

} // namespace cafmq
