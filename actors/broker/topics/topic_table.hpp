#pragma once

#include <caf/expected.hpp>
#include <map>
#include <variant>
#include <vector>

#include "actors/broker/shared/topic_map.hpp"
#include "actors/rules/topic_rules.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/definitions.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/errors.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// What can be asked of a topic table.

/// Makes a topic or changes it.
struct set_topic {
  topic_config config;
  bool must_be_new = false;
  std::optional<attribute_changes> changes{}; ///< as in `update_topic`
};
/// Makes a topic that somebody sends to, unless it is there.
struct auto_create_topic {
  topic_name topic;
  std::int32_t queues = 0; ///< 0: defaultTopicQueueNums
};
/// Before its messages are deleted: offsets from before count no more, however far that gets.
/// With controllers it also closes the topic for good: see `awaits_deletion`.
struct renew_topic {
  topic_name topic;
};
struct drop_topic {
  topic_name topic;
  wall_time_ms missed_at = 0; ///< as in `delete_topic`
};
/// A new broker receives a topic of its whole cluster, unless it has one of that name.
struct adopt_topic {
  topic_config config;
};
/// The broker has received all topics of its cluster, and adopts none any more.
struct end_adoption {};
/// The settings that concern the system topics have changed.
struct use_settings {
  broker_config config;
};
/// Replaces the `layout_attribute`, which `set_topic` leaves as it is.
struct set_layout {
  topic_name topic;
  std::string record;
};

using topic_change =
  std::variant<set_topic, auto_create_topic, renew_topic, drop_topic, adopt_topic, end_adoption,
               use_settings, set_layout, record_deletion>;

/// Whether a master has decided to delete the topic. Any later master completes that. The topic has
/// no permissions either, so that the routes offer it to no client.
bool awaits_deletion(const topic_config& topic);

/// Sorted by name.
std::vector<topic_config> topics_in(const topic_map& topics);

/// The topics of one broker. A value: a copy can be changed, saved, and then take the old one's
/// place.
class topic_table {
public:
  topic_table() = default;
  /// What was stored, completed by the system topics. TBW102 goes where topics may not be created
  /// by sending. Topics of a store that does not say when they were made get `created` 1: older
  /// than all others, and the same after each start.
  topic_table(const broker_config& config, data_version version,
              std::map<topic_name, topic_config> stored, wall_time_ms now);

  /// Null when there is no such topic.
  const topic_config* find(const topic_name& topic) const;

  /// May this topic be dropped? Errors: no_permission (a system topic), topic_not_exist.
  caf::error check_drop(const topic_name& topic) const;

  /// Whether this store has never had the topics of its cluster, and so receives them. It ends with
  /// the first topic that is deleted here: what others still have of it must not come back.
  bool adopts_topics() const;
  /// No topic was deleted here after this time.
  wall_time_ms last_deletion() const;

  /// Could sending to this missing topic create it?
  bool may_auto_create(const topic_name& topic) const;

  /// Carries out a change and returns the topic as it stands then, or stood. The version grows when
  /// something changed. `created` is given by the table, whatever the change says: it stays with
  /// the topic, and one that is made again has a later one, whatever the clock says. Errors:
  /// invalid_parameter, topic_exist_already, topic_not_exist, no_permission (a system topic).
  caf::expected<topic_config> apply(const topic_change& change, wall_time_ms now);

  /// A table with only the topics that these changes can read or write.
  topic_table excerpt(const std::vector<topic_change>& changes) const;
  /// What leads from `before` to this table.
  topic_changes changes_since(const topic_table& before) const;
  void apply(const topic_changes& changes);
  /// Takes the settings of an excerpt, to which `use_settings` may have been applied.
  void take_settings(const topic_table& excerpt) { config_ = excerpt.config_; }

  const data_version& version() const { return version_; }
  std::size_t size() const { return topics_.size(); }
  /// The whole table, sorted by name.
  std::vector<topic_config> all() const { return topics_in(topics_); }
  const topic_map& by_name() const { return topics_; }

private:
  caf::expected<topic_config> apply_one(const set_topic& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const auto_create_topic& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const set_layout& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const renew_topic& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const drop_topic& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const adopt_topic& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const end_adoption& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const use_settings& change, wall_time_ms now);
  caf::expected<topic_config> apply_one(const record_deletion& change, wall_time_ms now);
  void add_system_topics(wall_time_ms now);
  void set_attribute(topic_config topic, const std::string& name, std::string value);
  void mark_adopted(wall_time_ms deletion);
  topic_config insert(topic_config topic, wall_time_ms now);
  void advance(wall_time_ms now);

  broker_config config_;
  data_version version_;
  topic_map topics_;
};

} // namespace cafmq
