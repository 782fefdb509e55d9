#pragma once

#include <caf/actor_addr.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "messages/admin/message_progress.hpp"
#include "messages/groups.hpp"

namespace cafmq {

/// The members of broadcasting groups that have joined this master, and how far they have read. It
/// runs in the broker's actor.
class broadcast_tracker {
public:
  explicit broadcast_tracker(const broker_context& broker) : broker_(broker) {}
  broadcast_tracker(const broadcast_tracker&) = delete;
  broadcast_tracker& operator=(const broadcast_tracker&) = delete;

  /// Call it after the request was passed to its group.
  void note_join(const join_consumer_group& joined, const caf::actor_addr& sender);
  /// Marks the pull of an ordered member as broadcasting. Those of Apache's C++ client are not.
  void note_pull(local_pull& pull);
  /// True: it is a broadcasting member's response to `commit_wanted`, and no offset of its group.
  bool take_report(const commit_offsets& report);

  /// True for an orderly member, a remoting push consumer, which may be one, and an unknown one.
  bool may_keep_order(const group_name& group, const client_id& client);
  /// As far as this broker knows; 0 if the member has not joined. It is asked for the next call.
  queue_offset first_unfinished(const group_name& group, const client_id& client,
                                const local_queue& queue);

  /// For a `describe_group` that is `fresh`. The queues of a broadcasting group have the position
  /// of their slowest member, and an owner while a running one is behind. The members are asked for
  /// the next request.
  caf::result<group_description> describe(const lag_monitor_handle& monitor,
                                          const describe_group& request);

  /// All members report their positions soon.
  void ask_members(const group_name& group);
  /// By the last reports. `running` is sorted.
  broadcast_counts counts_of(const group_name& group, const broadcast_members& known,
                             const std::vector<client_id>& running, const queue_position& message);

  /// Call it regularly. Now and then it logs how far the slowest members are, so that what they
  /// have consumed can expire, and asks the members for the next time.
  void log_positions_when_due();

  void forget_positions(const group_name& group, const topic_name& topic);
  void forget(const group_name& group);
  void clear();

private:
  struct broadcaster {
    caf::actor_addr process{};
    std::set<topic_name> topics{};
    broadcast_position position{};
    std::optional<std::chrono::steady_clock::time_point> asked{}; ///< for its positions, last
    bool is_joining = false;
    bool may_keep_order = true;
  };

  broadcaster* find(const group_name& group, const client_id& client);
  void ask(const group_name& group, broadcaster& member);
  void save(const group_name& group, const client_id& client, const host_members& host);
  void drop_offline_when_due(const group_name& group, const consumer_group_handle& actor);
  void log_slowest(const group_name& group, const broadcast_members& known);
  std::int32_t queue_count(const group_name& group, const topic_config& topic,
                           const std::set<client_id>& readers);
  group_queue slowest(const group_summary& group, const std::set<client_id>& readers,
                      const local_queue& queue, const queue_bounds& bounds);
  void respond(const std::shared_ptr<group_description>& group, const broadcast_members& members,
               caf::typed_response_promise<group_description> promise);

  const broker_context& broker_;
  std::map<group_name, std::map<client_id, broadcaster>> members_;
  std::map<group_name, std::size_t> joins_; ///< since offline members were dropped
  caf::actor_clock::time_point next_round_{};
};

} // namespace cafmq
