#pragma once

#include <caf/actor_addr.hpp>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/shared/progress_index.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/message_carrier.hpp"
#include "messages/queue_bounds.hpp"

// Broadcasting consumers keep their offsets themselves. So that no queue is removed and no message
// expires before they have consumed it, the log says who they are, and the master tracks how far
// they are.

namespace cafmq {

class cut_table;

/// A member is logged as a `checked_reader` of this queue in each of its topics. That row's
/// `cut_epoch` is the time at which it subscribed.
inline constexpr queue_id membership_queue{-1};
/// The `cut_epoch` that removes such a row.
inline constexpr std::int64_t membership_ended = -1;
/// The `cut_epoch` of a member's row in a queue that was added after it had joined, until it has
/// pulled from that queue's start.
inline constexpr std::int64_t added_queue_unread = -2;

/// The host of `HOST@PID#TIME`. Empty for an id that outlasts its process.
std::string_view host_of_generated_id(std::string_view id);

/// The iterators of a sorted table for `client` or, if its id is generated, for all generated ids
/// of its host. `from(id)` is the lower bound of `id`, and `id_of` gives null at the end.
template <class From, class IdOf>
auto same_host_entries(const client_id& client, const From& from, const IdOf& id_of) {
  const auto host = host_of_generated_id(client.value);
  const auto first = host.empty() ? client : client_id{std::string{host} + '@'};
  std::vector<decltype(from(first))> found;
  for (auto at = from(first); const client_id* id = id_of(at); ++at) {
    if (host.empty() ? *id != client : !id->value.starts_with(first.value)) break;
    if (host_of_generated_id(id->value) == host) found.push_back(at);
  }
  return found;
}
template <class Map>
auto same_host_entries(const client_id& client, Map& by_client) {
  return same_host_entries(
    client, [&](const client_id& id) { return by_client.lower_bound(id); },
    [&](auto at) { return at == by_client.end() ? nullptr : &at->first; });
}

/// The client of a `slowest_member_row`.
inline constexpr const char* slowest_member = "slowest member";
/// The row that says that all members of the group have consumed the queue up to `offset`.
checked_reader slowest_member_row(const group_name& group, const local_queue& queue,
                                  queue_offset offset);

/// The members of one group, running or not, with their topics.
struct broadcast_members {
  std::map<client_id, std::set<topic_name>> topics{};
  std::map<local_queue, queue_offset> slowest{}; ///< as `slowest_member_row` has logged it
};
/// To the metadata store. Response: `broadcast_members`.
struct load_broadcast_members {
  group_name group;
};
/// To a group, after a join. Response: `host_members`.
struct get_host_members {
  client_id client;
};
struct host_members {
  std::vector<client_id> running{}; ///< those of `same_host_entries`, sorted
  std::size_t in_group = 0;         ///< the number of all its members
};
/// To the metadata store, after a join.
struct save_broadcast_member {
  group_name group;
  client_id client;
  std::set<topic_name> topics{};
  std::vector<client_id> running{}; ///< as in `host_members`
};

/// To the metadata store: a remoting member pulls at a position that its connection has not served.
/// Response: `broadcast_start_checked`.
struct check_broadcast_start {
  group_name group;
  client_id client;
  queue_position start;
  caf::actor_addr session{}; ///< gets `group_moved` if the result turns out to be wrong
};
struct broadcast_start_checked {
  bool skips_added_queue = false;
};
/// To the metadata store: this member reads the topic on a broker that had it first.
struct add_broadcast_queues {
  group_name group;
  client_id client;
  std::vector<queue_position> added{};
  wall_time_ms since = 0; ///< as in `broadcast_subscription`
  /// This broker has missed the member's subscription to this topic, and records it now.
  topic_name missed_topic{};
};

broadcast_members broadcast_members_in(const cut_changes& of_group);
broadcast_progress broadcast_progress_in(const cut_table& table);
/// The rows to log. `known` needs only `cut_table::rows_for_join`. A new member whose id is made of
/// its process id replaces an offline one of its host, as it takes over that one's offset file. Any
/// other one may begin at the first offset.
cut_changes changes_after_join(const broadcast_members& known, const save_broadcast_member& joined);

/// How far one member is on this broker. A new master knows only where the slowest one was.
struct broadcast_position {
  std::map<local_queue, queue_offset> pulled{};
  std::map<local_queue, queue_offset> consumed{};
  std::map<local_queue, queue_offset> first_pulled{}; ///< the lowest offset of a pull
  bool has_only_pulls = false; ///< its client does not report what it has consumed
  /// Such a client loses its buffer if it stops, so for retention a pull counts only when the
  /// member has gone on pulling for a round.
  std::map<local_queue, queue_offset> pulled_last_round{}, pulled_earlier{};
  bool has_pulled = false; ///< in this round

  void end_round();
  /// Where its messages may expire up to; it lacks the queues of which nothing is known.
  const std::map<local_queue, queue_offset>& finished() const {
    return has_only_pulls ? pulled_earlier : consumed;
  }

  /// The first offset that it may still need. An offline member has lost what it had only pulled.
  queue_offset needed_from(const local_queue& queue, const queue_bounds& bounds,
                           bool is_running) const;
};

/// The rows that bring `known.slowest` up to date. A member whose position is unknown is where the
/// slowest one was.
std::vector<checked_reader>
slowest_member_rows(const group_name& group, const broadcast_members& known,
                    const std::map<client_id, const broadcast_position*>& positions);

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::check_broadcast_start)
CAFMQ_LOCAL_MESSAGE(cafmq::broadcast_start_checked)
CAFMQ_LOCAL_MESSAGE(cafmq::add_broadcast_queues)
CAFMQ_LOCAL_MESSAGE(cafmq::get_host_members)
CAFMQ_LOCAL_MESSAGE(cafmq::host_members)
CAFMQ_LOCAL_MESSAGE(cafmq::broadcast_members)
CAFMQ_LOCAL_MESSAGE(cafmq::load_broadcast_members)
CAFMQ_LOCAL_MESSAGE(cafmq::save_broadcast_member)
