#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "actors/broker/layouts/key_router_actor.hpp"
#include "actors/broker/layouts/layout_coordinator_actor.hpp"
#include "actors/broker/layouts/layout_round.hpp"
#include "actors/broker/layouts/waiting_sends_actor.hpp"

// layout_coordinator_actor.cpp agrees on layouts, and barrier_checks_actor.cpp finds the messages
// that a barrier waits for.

namespace cafmq::layouts {

using on_unfinished = std::function<void(const unfinished_messages&)>;

struct ordered_topic {
  topic_name name;
  layout_record record;
  std::vector<queue_route> queues; ///< of its layout
  std::int64_t fingerprint = 0;
  bool is_confirmed = false; ///< the replicas have `record`
  bool is_adopting = false;
  bool is_suspended = false;
  bool has_round = false;       ///< it runs, or rests afterwards
  bool wants_round = false;     ///< after the present one
  std::int32_t idle_rounds = 0; ///< in a row, which have stored nothing
  std::string problem;          ///< of the last round
  std::string retired_brokers;  ///< the setting, as of the last round
  /// The site's, as of the last round. A forced move can leave a broker with an older layout than
  /// the others, over the same queues. So sends wait for one round, whatever its result.
  std::int64_t site_generation = 0;
  /// Who waits to hear whether a group, or a broadcasting member, may pass a version's barrier.
  std::map<std::tuple<group_name, client_id, std::int64_t, bool>, std::vector<on_unfinished>>
    checks;
};
using ordered_pointer = std::shared_ptr<ordered_topic>;

struct coordinator_state {
  const broker_context& broker;
  broker_peers& peers;
  layout_ports ports;
  std::map<topic_name, ordered_pointer> topics{};
  std::set<topic_name> with_problem{}; ///< and some that have none any more
  topic_name last_checked{};
  bool is_checking = false; ///< a further slice follows
  /// The role, whether the broker was writable, and retiredBrokers.
  std::tuple<broker_duty, bool, std::string> checked_as{};
  topic_name last_compared{};
  std::uint32_t ticks = 0;
  std::map<std::uint64_t, std::function<void()>> reminders{};
  std::uint64_t last_reminder = 0;
  std::optional<waiting_sends> waiting{};
  std::optional<key_router> keys{};
};
using pointer = coordinator_state*;

/// Null: it has no layout here.
ordered_pointer find_ordered(pointer self, const topic_name& topic);
/// Begins a layout if it has none. Null: it is missing, or belongs to the broker or to a group.
ordered_pointer make_ordered(pointer self, const topic_name& topic);
/// Compares the layout with the other brokers soon, if this is the master.
void want_round(pointer self, const ordered_pointer& topic);

/// Whether no broker has messages from before the second barrier. That one then stays as the first,
/// and gives the same response to brokers that ask for earlier ones. Pre: there are three.
void check_first_barrier_needless(pointer self, const ordered_pointer& topic,
                                  const std::function<void(bool)>& then);

} // namespace cafmq::layouts
