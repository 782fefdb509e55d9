#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "actors/rules/group_member.hpp"
#include "messages/group_progress.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// Who had the queues of a group before it began here: at another member of the broker's name, or
/// before its actor died. The members come back one after the other, and each gets its own queues
/// first. So nothing moves without need, and a queue that is consumed in order never has two at
/// work.
class former_owners {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct time_limits {
    /// How long all queues wait for members to come back.
    std::chrono::milliseconds settling{3'000}; ///< `hold` gives up some after it
    /// How long a locked queue waits for its owner, as for one that has fallen silent.
    std::chrono::milliseconds locked{60'000}; ///< likewise
  };

  former_owners() = default;
  former_owners(const std::vector<queue_owner>& owners, time_limits limits, time_point now);

  struct held_queues {
    /// These are not shared out now: each is for its former owner, or for nobody while that is
    /// away.
    std::map<local_queue, group_member> owners;
    /// Some have their owner back, and may move from the next round on.
    bool is_passing = false;
  };
  /// What the next round has to leave alone, now that these are the members. Queues that nobody has
  /// to wait for any more are forgotten.
  held_queues hold(const std::vector<group_member>& members, time_point now);
  void forget(const topic_name& topic);

  /// The owner of a lock has been cut off. Nobody else gets the queue before `until`.
  void keep_lock(const local_queue& queue, const client_id& client, time_point until);
  /// O3: whether another client may still work on the queue with a lock from before.
  bool is_locked_against(const local_queue& queue, const client_id& client, time_point now) const;
  /// The client has the queue again, or has given it up.
  void end_lock(const local_queue& queue, const client_id& client);
  /// The client has left.
  void end_locks(const client_id& client);
  /// Those that have neither ended nor expired.
  std::map<local_queue, client_id> locks(time_point now) const;

  /// All that are not given back yet, sorted.
  std::vector<queue_owner> waiting() const;

private:
  struct former {
    client_id client;
    bool is_locked = false;
  };

  struct former_lock {
    client_id client;
    time_point until;
    bool is_cut_off = false;
  };

  std::map<local_queue, former> queues_;
  /// Outlast `queues_`: a remoting consumer is a member again long before it renews its locks.
  std::map<local_queue, former_lock> locks_;
  time_point settled_{};
  time_point unlocked_{};
};

} // namespace cafmq
