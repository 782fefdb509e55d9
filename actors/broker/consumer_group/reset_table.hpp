#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "messages/group_progress.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq {

/// The offset resets of a group, and the generations that keep old commits from undoing them.
///
/// A reset is pending until its queue is free. Applying it raises the queue's generation. A client
/// reaches that generation when it next joins or gets the queue, because it then continues at the
/// stored offset. Until then it is stale there.
class reset_table {
public:
  using ticket = std::uint64_t;
  /// Identifies a sender that may not have joined.
  using connection = std::uint64_t;

  /// A forgotten client is moved to the stored offsets once more when it joins.
  static constexpr std::size_t clients_max = 10'000;

  // -- requests ----------------------------------------------------------------------------------
  /// Replaces the pending resets of the same queues. In those of `forward_only`, it is a skip.
  ticket request(const std::vector<queue_position>& targets,
                 const std::set<local_queue>& forward_only = {});
  /// A commit beyond the target of this pending reset counts, so that a skip repeats nothing.
  bool is_forward_only(const local_queue& queue) const { return forward_only_.contains(queue); }
  const std::map<local_queue, queue_offset>& pending() const { return pending_; }
  /// The queue is at its new offset.
  void raise_generation(const local_queue& queue);
  /// The requests that have no pending queue any more, each once.
  std::vector<ticket> take_finished();
  void forget(const topic_name& topic);
  /// No queue has been reset.
  bool empty() const { return queues_.empty(); }

  // -- clients -----------------------------------------------------------------------------------
  /// The client may hold positions from before the resets.
  void track(const client_id& client);
  /// Returns the queues that were reset since it last joined.
  std::vector<local_queue> join(const client_id& client);
  /// The queues that it has not had since their reset.
  std::vector<local_queue> unclaimed_by(const client_id& client) const;
  /// It has become the queue's owner.
  void acquire(const client_id& client, const local_queue& queue);
  /// False for a client that is not tracked, such as a tool.
  bool is_stale(const client_id& client, const local_queue& queue) const;
  /// Whether nobody has had the queue since its reset, and the client has not joined since.
  bool may_have_missed(const client_id& client, const local_queue& queue) const;
  /// A request over the connection on which it was told of the resets. True: the first since one.
  bool hear(const client_id& client);

  // -- the log -----------------------------------------------------------------------------------
  /// To save with `owners`, sorted by queue.
  std::vector<queue_reset> to_save(const std::vector<queue_owner>& owners) const;
  void restore(const std::vector<queue_owner>& owners, const std::vector<queue_reset>& resets);
  /// Forgets the resets of queues whose messages of that time have all expired, so that an old
  /// position can neither skip nor repeat any. Call it regularly. True: there were some.
  bool expire(const std::function<queue_bounds(const local_queue&)>& bounds);

  // -- commits of an unknown generation ----------------------------------------------------------
  /// A remoting consumer can commit before its heartbeat, which is also what a tool does.
  struct provisional_commit {
    connection sender = 0;
    queue_position replaced{};
    queue_offset offset{};
  };
  void note_provisional(const provisional_commit& commit);
  /// The sender has turned out to be a stale consumer. At most one per queue.
  std::vector<provisional_commit> take_provisional(connection sender);

private:
  using generation = std::uint64_t;

  struct reset_queue {
    generation current = 0;
    std::set<client_id> owners{}; ///< in this generation
    bool was_owned = false;
    std::optional<provisional_commit> provisional{};
    std::optional<queue_offset> end{}; ///< of the queue, at the first `expire`
  };

  /// `last_generation_` at its last `join` and `hear`.
  struct tracked_client {
    generation joined = 0;
    generation heard = 0;
  };

  generation joined_in(const client_id& client) const;

  std::map<local_queue, queue_offset> pending_;
  std::set<local_queue> forward_only_;               ///< among the pending ones
  std::map<ticket, std::set<local_queue>> requests_; ///< with their pending queues
  std::map<local_queue, reset_queue> queues_;
  std::map<client_id, tracked_client> clients_;
  ticket last_ticket_ = 0;
  generation last_generation_ = 0;
};

} // namespace cafmq
