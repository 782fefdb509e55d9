#pragma once

#include <map>
#include <memory>
#include <optional>

#include "actors/broker/protocol/group_handles.hpp"
#include "actors/rules/lag_tracker.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/handles/groups.hpp"
#include "messages/lag_snapshot.hpp"

// Between the lag monitor of a broker and its sources.

namespace cafmq {

/// To a consumer group. Response: `group_publication`.
struct publish_group {
  bool fresh = false; ///< as in `get_group_summary`
};
struct group_publication {
  std::shared_ptr<const published_group> group;
};

/// To the broker, which starts the actor if there is none. Response: `found_group_actor`.
struct find_group_actor {
  group_name group;
};
struct found_group_actor {
  consumer_group_handle actor;
};

/// To the broker: where the next page of each table begins; nullopt: that table is complete.
/// Response: `lag_facts_changed`.
struct get_lag_facts {
  std::optional<group_name> consumers{}, producers{};
  std::optional<topic_name> topics{};

  bool wants_any() const { return consumers || producers || topics; }
};

/// The broker to the monitor. An empty value means that the group or topic is gone.
struct lag_facts_changed {
  std::map<group_name, std::optional<lag_group_facts>> consumers{};
  std::map<group_name, producer_group_handle> producers{};
  std::map<topic_name, std::optional<lag_topic_facts>> topics{};
  get_lag_facts rest{}; ///< the monitor fetches it before it serves an observer
};

using lag_monitor_handle = typed_handle<group_list(list_groups), group_description(describe_group),
                                        encoded_lag_report(get_lag), lag_snapshot(get_lag_snapshot),
                                        void(lag_facts_changed)>;

/// The broker to one of its groups. Answer: `group_summary`. `fresh`: members are asked to commit
/// first, which takes a moment; else offsets are up to 5 s old.
struct get_group_summary {
  bool fresh = false;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::publish_group)
CAFMQ_LOCAL_MESSAGE(cafmq::group_publication)
CAFMQ_LOCAL_MESSAGE(cafmq::find_group_actor)
CAFMQ_LOCAL_MESSAGE(cafmq::found_group_actor)
CAFMQ_LOCAL_MESSAGE(cafmq::get_lag_facts)
CAFMQ_LOCAL_MESSAGE(cafmq::lag_facts_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::get_group_summary)
