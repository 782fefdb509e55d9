#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "actors/broker/dispatch/broker_ordering_actor.hpp"
#include "actors/broker/dispatch/layout_round.hpp"
#include "actors/broker/group_messages.hpp"

// broker_ordering_actor.cpp agrees on layouts, ordering_barriers_actor.cpp holds consumers back,
// and ordering_peers_actor.cpp reaches the other brokers for both.

namespace cafmq::front_door {

using on_unfinished = std::function<void(const unfinished_messages&)>;

struct ordered_topic {
  topic_name name;
  layout_record record;
  std::int64_t fingerprint = 0;
  bool is_confirmed = false; ///< the replicas have `record`
  bool is_adopting = false;
  bool is_suspended = false;
  bool has_round = false;       ///< it runs, or rests afterwards
  bool wants_round = false;     ///< after the present one
  std::int32_t idle_rounds = 0; ///< in a row, which have stored nothing
  std::string problem;          ///< of the last round
  /// Who waits to hear whether a group may pass the barrier of a version.
  std::map<std::pair<group_name, std::int64_t>, std::vector<on_unfinished>> checks;
};
using ordered_pointer = std::shared_ptr<ordered_topic>;

struct ordering_state {
  using on_link = std::function<void(const caf::expected<broker_link>&)>;

  std::map<topic_name, ordered_pointer> topics;
  topic_name last_compared;
  std::uint32_t ticks = 0;
  std::map<std::uint64_t, std::function<void()>> reminders;
  std::uint64_t last_reminder = 0;

  std::vector<broker_route> brokers; ///< as a name server has listed them last
  std::size_t name_server_turn = 0;
  std::map<std::string, broker_link> links; ///< by address
  std::map<std::string, std::vector<on_link>> dials;
};

/// Null: it is no FIFO topic here.
ordered_pointer find_ordered(const state& broker, const topic_name& topic);
void call_later(pointer self, std::chrono::milliseconds delay, std::function<void()> then);
/// Compares the layout with the other brokers soon, if this is the master.
void want_round(pointer self, const ordered_pointer& topic);

/// Asks a name server for the brokers of the topic, and for all addresses.
void look_up_peers(pointer self, const topic_name& topic,
                   const std::function<void(caf::expected<std::set<broker_name>>)>& then);
void ask_for_layouts(pointer self, const std::set<broker_name>& brokers, const get_layout& request,
                     const std::function<void(const layout_reports&)>& then);

/// Of the other brokers that respond.
void ask_for_demands(pointer self, const group_name& group,
                     const std::function<void(const std::vector<std::int64_t>&)>& then);

} // namespace cafmq::front_door
