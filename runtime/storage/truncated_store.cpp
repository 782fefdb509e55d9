#include "runtime/storage/truncated_store.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "actors/broker/protocol/reset_records.hpp"
#include "actors/broker/store/log/log_epochs.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/small_files.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/half_notes.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/metadata_log.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

bool is_waiting(const record_view& record) {
  return record.topic == timer_topic || record.topic == schedule_topic || record.topic == half_topic
         || record.topic == parked_topic;
}

/// The same for a message where it waits and in its own topic. Applications reuse ids.
using write_identity =
  std::tuple<std::string, std::string, wall_time_ms, std::int32_t, std::size_t>;
write_identity identity_of(const record_view& record) {
  return {is_waiting(record) ? own_topic_of(record.properties) : std::string{record.topic},
          std::string{find_property(record.properties, property::unique_key)},
          record.born_timestamp, record.reconsume_times,
          std::hash<std::string_view>{}(record.body)};
}

/// The waiting messages, and which of them have ended.
class outcomes {
public:
  void learn(const record_view& record) {
    if (record.topic == half_ends_topic) {
      for (const auto& one : read_note(record).ended)
        ended_halves_.insert(one.at);
    } else if (record.topic == timer_topic && timer_code(record.properties) < 0) {
      recalled_.insert(recall_name(record.properties));
    } else if (const auto decision = parked_decision_of(record)) {
      decided_.insert(decision->parked);
    } else if (is_waiting(record)) {
      waiting_.insert(identity_of(record));
    } else if (!waiting_.empty()) {
      waiting_.erase(identity_of(record));
    }
  }

  bool still_waits(const record_view& record) const {
    if (record.topic == half_topic && ended_halves_.contains(record.offset)) return false;
    if (record.topic == parked_topic && decided_.contains(record.offset)) return false;
    if (record.topic == timer_topic && recalled_.contains(recall_name(record.properties)))
      return false;
    return waiting_.contains(identity_of(record));
  }

private:
  std::set<write_identity> waiting_;
  std::set<queue_offset> ended_halves_, decided_;
  std::set<std::string> recalled_;
};

std::optional<send_batch> resending(const record_view& record) {
  due_message message{{{std::string{record.topic}}, record.queue}, at_once(record)};
  send_batch batch;
  batch.producer_group.value = tools_group;
  if (is_waiting(record)) {
    auto own = bring_back(record);
    if (!own) return std::nullopt;
    message.own = own->own;
    const auto plain = check_record(own->draft).record;
    std::string properties{plain.properties};
    if (record.topic == timer_topic)
      append_property(properties, property::deliver_at,
                      std::to_string(timer_code(record.properties)));
    else if (record.topic == schedule_topic)
      append_property(properties, property::delay, std::to_string(record.queue.value + 1));
    else
      batch.producer_group.value = facts_of(record).group;
    batch.half = record.topic == half_topic || record.topic == parked_topic;
    message.draft.clear();
    encode_copy(message.draft, plain, plain.topic, properties);
  }
  if (!is_open_to_clients(message.own.topic)) return std::nullopt;
  batch.topic = message.own.topic;
  batch.queue = message.own.id;
  batch.drafts = byte_block{std::move(message.draft)};
  batch.repeated = true; // the master may have it, also from an interrupted run
  batch.any_type = true; // a released timer or transaction looks like a normal message
  return batch;
}

class change_collector {
public:
  truncated_changes found;

  /// `epochs`: of the log that the store follows now.
  explicit change_collector(std::vector<log_epoch> epochs) : epochs_(std::move(epochs)) {}

  void begin_file() { is_file_start_ = true; }

  void learn(const record_view& record) {
    if (std::exchange(is_file_start_, false)) note_start(record);
    if (record.topic == metadata_topic) return learn_metadata(record);
    learn_transaction(record);
    if (record.topic != timer_topic) return;
    const auto name = recall_name(record.properties);
    const auto plus = name.find('+');
    if (const auto code = timer_code(record.properties); code >= 0)
      timers_.insert(name);
    else if (plus != std::string::npos)
      found.recalls.push_back(
        {{name.substr(plus + 1), {name.substr(0, plus)}, -code}, timers_.contains(name)});
  }

private:
  /// A log is truncated where an epoch of its master begins. Other files continue the previous one.
  void note_start(const record_view& first) {
    if (std::ranges::count(epochs_, first.position, &log_epoch::start) == 0) return;
    common_end_ = first.position;
    common_time_ = first.store_timestamp;
    halves_.clear();
  }

  void learn_transaction(const record_view& record) {
    if (record.topic == half_ends_topic) {
      for (const auto& one : read_note(record).ended)
        end_half(half_topic, one.at, one.end == transaction_end::rolled_back);
    } else if (const auto decision = parked_decision_of(record)) {
      end_half(parked_topic, decision->parked, !decision->is_commit);
    } else if (record.topic == half_topic || record.topic == parked_topic) {
      halves_[{std::string{record.topic}, record.offset}] = {
        std::string{facts_of(record).unique_key}, record.born_timestamp};
    }
  }

  void end_half(std::string_view topic, queue_offset offset, bool is_rollback) {
    const auto half = halves_.extract({std::string{topic}, offset});
    if (!is_rollback) return;
    if (half)
      found.rolled_back.insert(half.mapped());
    else
      found.rollbacks.push_back({{std::string{topic}}, offset, common_end_});
  }

  void learn_metadata(const record_view& record) {
    const auto part = decode_metadata_part(record.body);
    if (!part) return;
    if (part->first == record.offset) text_.clear();
    text_ += part->text;
    if (!part->is_last) return;
    if (const auto change = decode_metadata_change(std::exchange(text_, {})))
      for (const auto& entry : *change)
        apply(entry, part->snapshot == part->first);
  }

  /// A snapshot also repeats what both logs have. Only topics and resets say how old they are.
  void apply(const metadata_entry& entry, bool is_snapshot) {
    if (const auto* topics = std::get_if<topic_changes>(&entry)) {
      for (const auto& one : topics->removed) {
        found.topics.erase(one);
        found.deleted_topics.insert(one);
      }
      for (const auto& one : topics->changed) {
        found.topics[one.topic] = one;
        found.deleted_topics.erase(one.topic);
      }
    }
    if (const auto* cuts = std::get_if<cut_changes>(&entry))
      for (const auto& one : cuts->readers)
        if (const auto time = reset_time_of(one); time && (!is_snapshot || *time >= common_time_))
          found.resets[{one.group, one.queue.topic}] = *time;
    if (is_snapshot) return;
    found.has_settings |= std::holds_alternative<shared_settings>(entry);
    if (const auto* groups = std::get_if<group_changes>(&entry)) {
      for (const auto& one : groups->removed) {
        found.groups.erase(one);
        found.deleted_groups.insert(one);
      }
      for (const auto& [name, one] : groups->changed) {
        found.groups[name] = one;
        found.deleted_groups.erase(name);
      }
    }
  }

  std::string text_; // of a change that spans records
  std::set<std::string> timers_;
  std::vector<log_epoch> epochs_;
  bool is_file_start_ = false;
  log_position common_end_{};
  wall_time_ms common_time_ = 0;
  std::map<std::pair<std::string, queue_offset>, std::pair<std::string, wall_time_ms>> halves_;
};

caf::expected<void> for_each_in(store_directory& directory, const truncated_file& one,
                                const std::function<void(const record_view&)>& visit) {
  const auto file = directory.open(one.path);
  if (!file) return file.error();
  if (auto mapped = (*file)->map(); !mapped) return mapped;
  for_each_truncated((*file)->view().first(static_cast<std::size_t>((*file)->written_end())),
                     visit);
  return caf::unit;
}

} // namespace

caf::expected<std::vector<std::string>>
read_truncated(store_directory& directory, const std::function<void(truncated_message)>& visit) {
  const auto files = truncated_files(directory);
  if (!files) return files.error();
  outcomes known;
  for (const auto& one : *files)
    if (auto read = for_each_in(directory, one, [&](const auto& record) { known.learn(record); });
        !read)
      return read.error();
  std::vector<std::string> paths;
  for (const auto& one : *files) {
    const auto read = for_each_in(directory, one, [&](const record_view& record) {
      if (is_waiting(record) && !known.still_waits(record)) return;
      if (auto again = resending(record)) visit({record, std::move(*again)});
    });
    if (!read) return read.error();
    paths.push_back(one.path);
  }
  return paths;
}

caf::expected<truncated_changes> read_truncated_changes(store_directory& directory) {
  const auto files = truncated_files(directory);
  if (!files) return files.error();
  const auto epochs = directory.read_small(epochs_path);
  if (!epochs) return epochs.error();
  change_collector changes{read_epochs(epochs->value_or("")).value_or(std::vector<log_epoch>{})};
  for (const auto& one : *files) {
    changes.begin_file();
    if (auto read = for_each_in(directory, one, [&](const auto& record) { changes.learn(record); });
        !read)
      return read.error();
    changes.found.paths.push_back(one.path);
  }
  return std::move(changes.found);
}

} // namespace cafmq
