#include "runtime/testing/scenario/virtual/served_state.hpp"

#include <algorithm>
#include <map>
#include <optional>

#include "actors/broker/metadata_store/metadata_replay.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/store_view.hpp"
#include "messages/admin.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"
#include "messages/gateway_requests.hpp"
#include "runtime/testing/scenario/virtual/log_contents.hpp"

namespace cafmq::scenario {

namespace {

using shared_view = std::shared_ptr<const store_view>;

std::string offset_name(const local_queue& queue, queue_offset offset) {
  return "offset " + std::to_string(offset.value) + " of " + queue.topic.value + "/"
         + std::to_string(queue.id.value);
}

/// Where the log says last that a topic is gone, or has become another one.
std::map<topic_name, log_position> logged_deletions(const metadata_log& records) {
  std::map<topic_name, log_position> deleted;
  std::map<topic_name, wall_time_ms> created;
  change_reader reader{records, {0}};
  while (const auto change = reader.next()) {
    const auto last = records.read(change->mark.end + -1).value_or(metadata_log::record{});
    bool lists_all =
      decode_metadata_part(last.body).value_or(metadata_part{}).snapshot == change->first;
    for (const auto& entry : change->entries) {
      const auto* topics = std::get_if<cafmq::topic_changes>(&entry);
      if (topics == nullptr) continue;
      for (const auto& topic : topics->removed)
        deleted[topic] = change->position;
      for (const auto& topic : topics->changed)
        if (const auto former = std::exchange(created[topic.topic], topic.created);
            former != 0 && former != topic.created)
          deleted[topic.topic] = change->position;
      if (!std::exchange(lists_all, false)) continue;
      for (const auto& [topic, time] : created) // a snapshot lists all that are left
        if (std::ranges::count(topics->changed, topic, &topic_config::topic) == 0)
          deleted[topic] = change->position;
    }
  }
  return deleted;
}

/// Where files can be lost, a topic may be recovered with its messages, and look like a new one.
std::string queue_difference(const shared_view& view, store_directory& disk,
                             bool may_recover_topics) {
  auto deleted = logged_deletions(metadata_log_of(view, 0));
  std::string difference;
  const auto compare = [&](const record_view& record) {
    const local_queue queue{{std::string{record.topic}}, record.queue};
    const auto served = view->read_body(queue, record.offset);
    const bool is_served = served && served->first == record.position;
    const bool is_deleted = record.position < deleted[queue.topic];
    if (!difference.empty() || is_served != is_deleted || (is_served && may_recover_topics)) return;
    difference =
      is_served ? "it serves " + offset_name(queue, record.offset) + ", which its log has deleted"
                : "it cannot serve " + offset_name(queue, record.offset) + ", which its log has";
  };
  if (const auto segments = disk.files("commitlog"))
    for (const auto& segment : *segments)
      if (const auto file = disk.open("commitlog/" + segment.name))
        for_each_record((*file)->view(), compare);
  return view->damage().empty() ? difference : std::string{};
}

/// Up to where any master has logged the deletion of segments.
log_position logged_expiry(const metadata_log& records) {
  log_position result{};
  change_reader reader{records, {0}};
  while (const auto change = reader.next())
    for (const auto& entry : change->entries)
      if (const auto* expiry = std::get_if<log_expiry>(&entry))
        result = std::max(result, expiry->begin);
  return result;
}

struct deleted_message {
  local_queue queue;
  queue_offset offset;
  bool is_retained = false; ///< its segment has expired at the master
};

/// What a replica may lack, besides what the master's log says has expired.
struct known_expiry {
  std::vector<message_place> queue_ends;
  log_position as_master{}; ///< a master deletes segments first, and may fail before it logs that
};

/// Only a master can say that a message has expired. One that copied a segment late keeps it longer
/// than its predecessor did, because a segment's age is that of the local file.
std::optional<deleted_message> first_deleted(const store_view& own, const shared_view& master,
                                             const story& of, const known_expiry& known) {
  const auto begin = master->extent().begin;
  const auto expired = std::max(logged_expiry(metadata_log_of(master, 0)), known.as_master);
  for (const auto& queue : master->queues()) {
    if (outlives_segments(queue.topic) || is_compacted(of, queue.topic.value)) continue;
    auto first = master->offsets(queue).min;
    for (const auto& end : known.queue_ends)
      if (end.topic == queue.topic.value && end.queue == queue.id.value)
        first = std::max(first, queue_offset{end.offset});
    auto served = master->read_body(queue, first);
    while (served && begin <= served->first && served->first < expired) {
      first = first + 1;
      served = master->read_body(queue, first);
    }
    if (served && !own.read_body(queue, first))
      return deleted_message{queue, first, served->first < begin};
  }
  return std::nullopt;
}

/// An old message that was retained as unread expires with the commit that passes it. Each replica
/// notices that in its own next round of retention, so the master gets that round first.
std::string expiry_difference(simulation::simulated_cluster& cluster, const store_view& own,
                              const std::string& master, const story& of,
                              const known_expiry& known) {
  auto deleted = first_deleted(own, cluster.stored(master), of, known);
  if (deleted && deleted->is_retained
      && cluster.system.await<retention_done>(cluster.broker(master), run_retention{},
                                              std::chrono::seconds{5}))
    deleted = first_deleted(own, cluster.stored(master), of, known);
  if (!deleted) return {};
  return "it has deleted " + offset_name(deleted->queue, deleted->offset)
         + ", which has not expired";
}

/// A replica has a queue for each of its own delay levels, which may be more than its master has.
bool is_as_logged(topic_config own, const topic_config& logged) {
  if (own.topic.value == schedule_topic && own.write_queues > logged.write_queues) {
    own.read_queues = logged.read_queues;
    own.write_queues = logged.write_queues;
  }
  return own == logged;
}

std::string metadata_difference(simulation::simulated_cluster& cluster,
                                const std::string& replica) {
  const auto topics =
    cluster.system.ask<topic_configs>(cluster.broker(replica), get_topic_configs{});
  const auto groups =
    cluster.system.ask<all_progress>(cluster.metadata_store(replica), get_all_progress{});
  const auto logged = replay(metadata_log_of(cluster.stored(replica), 0), {});
  if (!logged || !logged->is_complete || !groups) return {};
  const auto& tables = logged->tables;
  if (topics) // a learner does not list them
    for (const auto& topic : topics->topics)
      if (const auto found = tables.topics().find(topic.topic);
          topic.topic.value != auto_create_topic_key
          && (found == tables.topics().end() || !is_as_logged(topic, found->second)))
        return "its topic " + topic.topic.value + " is not the one of its log";
  for (const auto& group : groups->groups)
    for (const auto& own : group.offsets)
      if (own.offset != tables.offset_of(group.group, own.queue).offset)
        return "group " + group.group.value + " is at " + offset_name(own.queue, own.offset)
               + ", but not in its log";
  return {};
}

} // namespace

std::vector<audit_entry> expired_with_segments(simulation::simulated_cluster& cluster,
                                               const std::string& master,
                                               const std::string& topic) {
  std::vector<audit_entry> result;
  const auto view = cluster.stored(master);
  if (!view) return result;
  for (const auto& queue : view->queues()) {
    if (queue.topic.value != topic) continue;
    auto end = view->offsets(queue).min;
    for (; end.value > 0; end = end + -1)
      if (const auto last = view->read_body(queue, end + -1);
          !last || last->first < view->extent().begin)
        break;
    result.push_back(
      {.what = audit_entry::kind::expired_end, .place = {topic, {}, queue.id.value, end.value}});
  }
  return result;
}

void compare_with_logs(simulation::simulated_cluster& cluster, const story& of,
                       const std::string& master,
                       std::map<std::string, log_position> expired_by_masters, last_look& result) {
  if (!result.is_quiet || master.empty()) return;
  const bool may_lose_files =
    has_step(of, {deed::delete_file, deed::empty_file, deed::truncate_file, deed::revert_file,
                  deed::corrupt_file, deed::damage_disk, deed::tear_disk, deed::fill_disk});
  std::vector<message_place> expired_ends;
  for (const auto& one : result.audit)
    if (one.what == audit_entry::kind::expired_end
        && one.place.broker == broker_name_of(of, master))
      expired_ends.push_back(one.place);
  // `read_body` does not read the tier.
  const auto& own_settings = members_of(of, broker_name_of(of, master)).front()->settings;
  const bool is_tiered = !setting(own_settings, "tieredStoreFilePath").empty();
  for (const auto& replica : replicas_of(of, master)) {
    const auto view = cluster.runs(replica) ? cluster.stored(replica) : nullptr;
    if (!view) continue;
    auto difference =
      queue_difference(view, cluster.disk(replica), may_lose_files || !of.is_strict);
    const bool follows = replica != master && view->is_copy();
    if (difference.empty() && follows && !metadata_difference(cluster, replica).empty()) {
      // A replica that has just led groups replays its log only at its next tick.
      cluster.system.advance(std::chrono::milliseconds{1'200});
      difference = metadata_difference(cluster, replica);
    }
    if (difference.empty() && follows && of.is_strict && !may_lose_files && !is_tiered)
      difference =
        expiry_difference(cluster, *view, master, of, {expired_ends, expired_by_masters[replica]});
    if (!difference.empty()) result.copies.push_back({replica, std::move(difference)});
  }
}

} // namespace cafmq::scenario
