#include "runtime/testing/scenario/virtual/record_watch.hpp"

#include <algorithm>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "actors/broker/store/log_epochs.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"
#include "messages/metadata_log.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

/// The group that a retry or a dead letter is for; empty for other records.
std::string group_of(const record_view& record) {
  const auto topic =
    record.topic == schedule_topic ? own_topic_of(record.properties) : std::string{record.topic};
  for (const std::string_view prefix : {retry_topic_prefix, dead_letter_topic_prefix})
    if (topic.starts_with(prefix)) return std::string{topic.substr(prefix.size())};
  return {};
}

enum class reading : std::uint8_t {
  everything,
  up_to_a_gap, ///< recovery may truncate a log at its first invalid bytes
};

/// Finds records at any byte, so it needs no knowledge of the file's format. False at a gap.
bool read_records(store_directory& disk, const std::string& path, const std::string& broker,
                  reading how, log_contents& into) {
  constexpr std::uint8_t magic_start = 0xDA; // after the four bytes of the size
  const auto file = disk.open(path);
  if (!file) return true;
  const bool is_segment = path.starts_with("commitlog");
  for (auto rest = (*file)->view(); rest.size() > 4;) {
    if (is_segment && how == reading::up_to_a_gap)
      if (const auto next = check_record(rest, body_check::crc);
          next.kind != record_kind::valid
          || is_torn(next.record, rest.subspan(static_cast<std::size_t>(next.size))))
        return next.kind == record_kind::blank;
    const auto magic = std::find(rest.begin() + 4, rest.end(), magic_start);
    if (magic == rest.end()) break;
    rest = {magic - 4, rest.end()};
    const auto checked = check_record(rest, body_check::crc);
    const bool is_valid =
      checked.kind == record_kind::valid
      && !is_torn(checked.record, rest.subspan(static_cast<std::size_t>(checked.size)));
    rest = rest.subspan(is_valid ? static_cast<std::size_t>(checked.size) : 1);
    if (!is_valid) continue;
    const auto& record = checked.record;
    into.end = std::max(into.end, record.position.value + checked.size);
    if (!is_segment) into.retained.insert(record.position.value);
    if (record.topic == metadata_topic) continue;
    const auto message = message_of(record.body);
    into.records[{record.position.value, record.store_timestamp, message}] = {
      .what = audit_entry::kind::destroyed,
      .who = group_of(record),
      .message = message,
      .place = {std::string{record.topic}, broker, record.queue.value, record.offset.value}};
  }
  return true;
}

log_contents set_aside_on(store_directory& disk) {
  log_contents all;
  if (const auto files = disk.files("truncated"))
    for (const auto& file : *files)
      read_records(disk, "truncated/" + file.name, {}, reading::everything, all);
  return all;
}

/// Unrelated logs have their own positions, so what one has expired says nothing of the other.
bool are_related(simulation::simulated_cluster& cluster, const std::vector<std::string>& replicas) {
  std::set<std::int64_t> first_epochs;
  for (const auto& replica : replicas)
    if (log_epochs epochs{cluster.disk(replica)};
        replicas.size() > 1 && epochs.load() && epochs.newest() > 0)
      first_epochs.insert(epochs.all().front().number);
  return first_epochs.size() <= 1;
}

log_contents contents_of(simulation::simulated_cluster& cluster, const story& of,
                         const std::vector<std::string>& replicas,
                         reading how = reading::everything) {
  log_contents all;
  std::vector<std::int64_t> begins;
  for (const auto& replica : replicas)
    for (const std::string folder : {"commitlog", "retained"}) {
      auto& disk = cluster.disk(replica);
      const auto files = disk.files(folder);
      if (!files || files->empty()) continue;
      if (folder == "commitlog") begins.push_back(segment_offset(files->front().name).value_or(0));
      for (const auto& file : *files)
        if (!read_records(disk, folder + "/" + file.name, broker_name_of(of, replica), how, all))
          break;
    }
  if (!begins.empty())
    all.begin =
      are_related(cluster, replicas) ? std::ranges::max(begins) : std::ranges::min(begins);
  return all;
}

/// Records that another replica has already expired are not missed.
std::vector<audit_entry> missing_records(const log_contents& before, const log_contents& after) {
  std::vector<audit_entry> missing;
  for (const auto& [key, entry] : before.records) {
    const auto position = std::get<0>(key);
    const bool is_live =
      position >= std::min(before.begin, after.begin) || before.retained.contains(position);
    if (is_live && !after.records.contains(key)) missing.push_back(entry);
  }
  return missing;
}

} // namespace

std::vector<std::string> record_watch::replicas_of(const std::string& process) const {
  std::vector<std::string> replicas;
  if (const auto broker = broker_name_of(story_, process); !broker.empty())
    for (const auto* one : members_of(story_, broker))
      replicas.push_back(one->name);
  return replicas;
}

void record_watch::add(audit_entry entry) {
  entry.at = now_();
  entries_.push_back(std::move(entry));
}

void record_watch::starts(const std::string& process) {
  if (!broker_name_of(story_, process).empty() && !required_ends_.contains(process))
    must_catch_up(process);
  started_[process] = cluster_.system.now();
}

void record_watch::will_copy(const std::string& process) {
  if (is_long_running(story_) && !changed_.contains(process)) look_at(process);
}

void record_watch::look() {
  if (!is_long_running(story_)) return;
  for (const auto& broker : story_.brokers)
    if (!changed_.contains(broker.name)) look_at(broker.name);
}

void record_watch::has_started(const std::string& process) {
  if (changed_.erase(process) > 0) seen_[process] = contents_of(cluster_, story_, {process});
}

/// What is missing behind the start of the log was truncated, not expired.
void record_watch::look_at(const std::string& replica) {
  auto& seen = seen_[replica];
  auto before = std::exchange(seen, contents_of(cluster_, story_, {replica}));
  // A retained message expires without a trace on disk when its pop is discarded. So its move out
  // of the log counts as a removal, which the ledger accepts only if nothing was owed.
  std::erase_if(before.records, [&](const auto& one) {
    const auto position = std::get<0>(one.first);
    const bool has_left_log = one.second.who.empty() && seen.retained.contains(position)
                              && position >= before.begin && position < seen.begin;
    return one.second.message.empty() || (seen.records.contains(one.first) && !has_left_log);
  });
  if (before.records.empty()) return;
  const auto set_aside = set_aside_on(cluster_.disk(replica));
  for (auto& [key, entry] : before.records) {
    const bool has_expired = std::get<0>(key) < std::max(before.begin, seen.begin);
    if (set_aside.records.contains(key)) {
      if (fixed_masters_.contains(replica))
        add({.what = audit_entry::kind::set_aside,
             .who = replica,
             .message = entry.message,
             .place = entry.place});
      if (!has_expired) continue; // else it may have been copied again before it expired
    }
    // A damaged end is removed and copied again, which takes a while.
    if (!has_expired && contents_of(cluster_, story_, replicas_of(replica)).records.contains(key))
      continue;
    entry.what = has_expired ? audit_entry::kind::removed : audit_entry::kind::not_set_aside;
    if (!has_expired) entry.who = replica;
    add(std::move(entry));
  }
}

void record_watch::will_change(const std::string& process) {
  if (is_long_running(story_) && !replicas_of(process).empty() && changed_.insert(process).second)
    look_at(process);
}

void record_watch::around(const std::vector<std::string>& processes,
                          const std::function<void()>& change) {
  if (!is_long_running(story_)) return change();
  std::map<std::string, log_contents> before; // by one replica of each broker name
  for (const auto& process : processes) {
    will_change(process);
    if (const auto replicas = replicas_of(process); !replicas.empty())
      before[replicas.front()] = contents_of(cluster_, story_, replicas);
  }
  change();
  for (const auto& [replica, had] : before)
    for (auto& entry : missing_records(
           had, contents_of(cluster_, story_, replicas_of(replica), reading::up_to_a_gap)))
      add(std::move(entry));
}

void record_watch::replace(const std::string& process, const std::function<void()>& change) {
  const bool is_controller = broker_name_of(story_, process).empty();
  const auto set_aside = is_controller ? log_contents{} : set_aside_on(cluster_.disk(process));
  around({process}, change);
  if (is_controller) elected_.clear();
  if (!set_aside.records.empty()) lose_set_aside(process, set_aside);
  for (const auto& broker : story_.brokers)
    if (broker.name == process || (is_controller && required_ends_.contains(broker.name)))
      must_catch_up(broker.name);
}

/// The operator has replaced a disk without sending its set-aside messages again.
void record_watch::lose_set_aside(const std::string& process, const log_contents& before) {
  std::set<std::string> left;
  for (const auto& [key, entry] : contents_of(cluster_, story_, replicas_of(process)).records)
    left.insert(entry.message);
  for (const auto& replica : replicas_of(process))
    for (const auto& [key, entry] : set_aside_on(cluster_.disk(replica)).records)
      left.insert(entry.message);
  for (const auto& [key, entry] : before.records)
    if (!entry.message.empty() && !left.contains(entry.message)) add(entry);
}

void record_watch::must_catch_up(const std::string& process) {
  if (is_long_running(story_))
    required_ends_[process] = contents_of(cluster_, story_, replicas_of(process)).end;
}

void record_watch::leads(const std::string& process, bool has_controllers) {
  if (has_controllers)
    fixed_masters_.clear();
  else
    fixed_masters_.insert(process);
  look(); // before the others truncate
  if (!is_long_running(story_)) return;
  if (!are_related(cluster_, replicas_of(process)))
    add({.what = audit_entry::kind::unrelated_log, .who = process});
  if (!has_controllers) {
    const bool has_waited = cluster_.system.now() - started_[process] >= std::chrono::seconds{30};
    has_late_slave_ |=
      has_waited
      && !missing_records(contents_of(cluster_, story_, replicas_of(process)),
                          contents_of(cluster_, story_, {process}, reading::up_to_a_gap))
            .empty();
    return;
  }
  const auto replicas = members_of(story_, broker_name_of(story_, process));
  const bool may_lose = std::ranges::any_of(replicas, [&](const broker_role* one) {
    return setting(settings_of(story_, *one), "brokerRole") != "SYNC_MASTER";
  });
  if (may_lose && contents_of(cluster_, story_, {process}).end >= required_ends_[process])
    discard_for(process);
}

void record_watch::elects(const std::string& process) {
  if (!is_long_running(story_) || !elected_.insert(broker_name_of(story_, process)).second) return;
  const auto& files = cluster_.metadata(process).files;
  const auto identity =
    read_identity_json(files.contains(identity_file) ? files.at(identity_file) : "");
  has_unrelated_logs_ |= (!identity || identity->members.empty())
                         && contents_of(cluster_, story_, {process}).end == 0
                         && contents_of(cluster_, story_, replicas_of(process)).end > 0;
}

void record_watch::ends_as_master(const std::string& process) {
  const auto own = contents_of(cluster_, story_, {process});
  const bool may_lack_queues = has_step(story_, {deed::change_topic});
  for (auto [key, entry] : own.records) {
    const bool is_retry = entry.place.topic.starts_with(retry_topic_prefix);
    entry.what = audit_entry::kind::kept;
    if (!entry.message.empty() && (entry.who.empty() ? may_lack_queues : is_retry))
      add(std::move(entry));
  }
  for (auto [key, entry] : contents_of(cluster_, story_, replicas_of(process)).records) {
    if (entry.message.empty() || std::get<0>(key) >= own.begin || own.records.contains(key))
      continue;
    entry.what = audit_entry::kind::removed;
    add(std::move(entry));
  }
}

void record_watch::discard_for(const std::string& process) {
  auto all = contents_of(cluster_, story_, replicas_of(process));
  all.begin = INT64_MAX; // of the shortest log: unrelated logs have their own positions
  for (const auto& replica : replicas_of(process))
    all.begin = std::min(all.begin, contents_of(cluster_, story_, {replica}).begin);
  for (auto& entry : missing_records(all, contents_of(cluster_, story_, {process})))
    add(std::move(entry));
}

} // namespace cafmq::scenario
