#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/group_progress.hpp"
#include "messages/group_settings.hpp"
#include "messages/ids.hpp"
#include "messages/site_role.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// The files of a store's config/ directory in RocketMQ's shapes. What is read:
//
//   topics.json {"dataVersion":{..},"topicConfigTable":{"<topic>":{"readQueueNums":4,..}}}
//   consumerOffset.json     {"dataVersion":{..},"offsetTable":{"<topic>@<group>":{0:17,1:18}},
//                            "logEpoch":2,"topicsCreated":{"<topic>":1766000000000},
//                            "popTable":{"<group>":[{"topic":"<topic>","queue":0,
//                            "since":1766000000000,"savedAt":1766000000000,"next":17,
//                            "open":[[15,1,1766000000000,0]]}]}}
//   delayOffset.json        {"dataVersion":{..},"offsetTable":{1:17,2:18}}
//   subscriptionGroup.json  {"dataVersion":{..},"subscriptionGroupTable":{"<group>":{..}}}
//   storeIdentity.json      {"storeId":"5f0c..","epoch":1,"members":{"1":"10.0.0.2:10911"}}; only
//                           CafMQ has it
//
// fastjson's keys without quotes are accepted and written with quotes, which fastjson accepts. What
// a newer or other broker keeps in a file besides is carried from reading to writing in `others`,
// as JSON text that nobody but these functions looks into; `groupTopicMap` alone is dropped, since
// it follows from the offsets and RocketMQ ignores it.
//
// Each `read_` function returns store_corrupt, with a sentence, for a text that is empty, no JSON
// or of another shape.

/// The member that makes a file a checkpoint of the log. It holds only for the text that it was
/// written with, so it is not carried over.
inline constexpr const char* checkpoint_key = "logCheckpoint";

/// config/topics.json (RocketMQ: TopicConfigManager.java).
struct topics_document {
  data_version version;
  std::map<topic_name, topic_config> topics;
  std::string others;
};

caf::expected<topics_document> read_topics_json(std::string_view text);
std::string write_topics_json(const topics_document& document);

/// config/storeIdentity.json: tells a broker that has moved from another one of its name. Made once
/// for each store; a copy of the store has the same.
struct store_identity {
  std::string id;         ///< chance
  std::int64_t epoch = 1; ///< which reign of a master the store has seen last
  /// Other members of the broker's name that have copied its log, by their ids.
  std::map<std::int64_t, std::string> members{};
  std::string machine_run{};  ///< since the machine's last start; another one after the next
  std::int64_t lost_ends = 0; ///< how often a power cut may have taken the end of the log
  /// That were acknowledged, perhaps; other members may have them. Until `log_completed`.
  bool lacks_messages = false;
  /// The store is new or a restored copy, so it may lack any number of them. Until then, too.
  bool is_replaced = false;
  /// The site that `role` is about; empty: it has never been moved.
  std::string site{};
  site_role role{};

  /// Of the messages in the store: another one after each lost end.
  std::string copy_id() const;

  bool operator==(const store_identity&) const = default;
};
/// Whether both are copies in one store, before and after a power cut perhaps.
bool is_same_store(std::string_view copy_id, std::string_view other);

caf::expected<store_identity> read_identity_json(std::string_view text);
std::string write_identity_json(const store_identity& identity);

/// Whose progress, and in what.
struct group_topic {
  topic_name topic;
  group_name group;

  auto operator<=>(const group_topic&) const = default;
};

/// config/consumerOffset.json (RocketMQ: ConsumerOffsetManager.java): for each queue the next
/// offset to consume.
struct offsets_document {
  data_version version; ///< zero in files of RocketMQ 4.9, which have none
  std::map<group_topic, std::map<queue_id, queue_offset>> offsets;
  std::string others;
  /// To which life of the log and of each topic all offsets belong (see `queue_history`); 0 or
  /// absent: unknown. RocketMQ passes over these, and does not write them.
  std::int64_t log_epoch = 0;
  std::map<topic_name, wall_time_ms> topics_created{};
  std::map<group_name, std::vector<pop_progress>> popped{}; ///< likewise
  std::string log_id{};                                     ///< likewise
  std::map<std::string, std::string> shared_settings{};     ///< likewise
};

caf::expected<offsets_document> read_offsets_json(std::string_view text);
std::string write_offsets_json(const offsets_document& document);

/// config/delayOffset.json (RocketMQ: ScheduleMessageService.java): for each delay level, from 1
/// on, the next message to deliver.
struct delays_document {
  data_version version;
  std::map<std::int32_t, queue_offset> offsets;
};

caf::expected<delays_document> read_delays_json(std::string_view text);
std::string write_delays_json(const delays_document& document);

/// config/subscriptionGroup.json (RocketMQ: SubscriptionGroupManager.java).
struct groups_document {
  data_version version;
  std::map<group_name, group_settings> groups;
  std::string others;
};

caf::expected<groups_document> read_groups_json(std::string_view text);
std::string write_groups_json(const groups_document& document);

/// config/deletedTopics.json, which only CafMQ has: {"deletedTopicTable":{"<topic>":4711}}. The log
/// keeps the messages of a deleted topic until their segments go; they lie before the position
/// where it ended at the deletion, those of a topic that was made again behind it.
struct topic_deletions {
  std::map<std::string, log_position, std::less<>> log_ends;

  /// Whether the record of `topic` at `position` went with its topic.
  bool covers(std::string_view topic, log_position position) const {
    const auto found = log_ends.find(topic);
    return found != log_ends.end() && position < found->second;
  }

  bool operator==(const topic_deletions&) const = default;
};

caf::expected<topic_deletions> read_deletions_json(std::string_view text);
std::string write_deletions_json(const topic_deletions& deletions);

} // namespace cafmq
