#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/rules/group_member.hpp"
#include "messages/group_progress.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// Which member of a group has which queue of this broker. One table for all ways to get one, so
/// that no queue ever has two owners:
///
/// - Members that are told their queues get what `want` says, and give back what they are asked to.
/// - Members that choose their queues themselves, as RocketMQ's own clients do, `claim` them with
///   each lock, pull and commit. Whoever is told his queues gives way; two that choose do not.
///
/// In a quiet group nothing is delivered twice: a queue that is moving stays with its owner until
/// it has stopped and committed, whatever the allocation wants meanwhile.
class ownership_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// Members to be told their assignment, sorted.
  using news = std::vector<group_member>;

  enum class state : std::uint8_t {
    free,     ///< nobody has it
    assigned, ///< a member has it, and was told so
    claimed,  ///< a member that chooses itself has taken it
    moving,   ///< it is still with its owner, who was told to give it back
  };

  struct time_limits {
    /// An owner has this long to give back a queue that it has not locked.
    std::chrono::milliseconds release{20'000};
    /// A queue that its owner has locked or claimed is taken when nothing was heard of the owner
    /// for so long (RocketMQ: 60 s, RebalanceLockManager.java). While it lives the queue is its.
    std::chrono::milliseconds silence{60'000};
  };

  struct assignment {
    std::int64_t revision = 0; ///< 0: nothing was ever assigned
    std::vector<local_queue> queues;
  };

  enum class farewell {
    left,   ///< it has stopped and committed
    silent, ///< it died or is not heard of; what it still says of its queues is void
  };

  ownership_table() = default;
  /// Revisions begin after `last_revision`.
  ownership_table(time_limits limits, std::int64_t last_revision)
      : limits_(limits), last_revision_(last_revision) {}

  // -- members that are told their queues --------------------------------------------------------
  /// What the allocation wants now. `sharers` are told of their queues even when they get none.
  /// Pre: every wanted owner is in `sharers`.
  news want(const std::vector<group_member>& sharers,
            const std::map<local_queue, group_member>& owners, time_point now);
  assignment assignment_of(const group_member& who) const;
  /// For an assignment without queues, before a new member's first.
  std::int64_t next_revision() { return ++last_revision_; }

  // -- members that choose -----------------------------------------------------------------------
  struct claim_outcome {
    bool is_granted = false; ///< false: it has to ask again
    news told;
  };
  /// `who` uses the queue, or would like to. A claim that is not repeated ends.
  claim_outcome claim(const group_member& who, const local_queue& queue, time_point now);
  /// What `want` cannot give away.
  std::set<local_queue> claimed() const;
  /// Takes a claimed queue from its owner, whose commits do not count until it claims it again.
  /// A locked queue stays closed to others.
  news revoke(const local_queue& queue);
  /// False: it is free or revoked.
  bool is_in_use(const local_queue& queue) const;

  // -- all members -------------------------------------------------------------------------------
  /// `who` has stopped to consume the queues that it was asked to give back, or that it had
  /// claimed.
  news release(const group_member& who, const std::vector<local_queue>& queues);

  /// Its owner consumes the queue in order, so it needs all the time that it takes. False when
  /// `who` is not the owner.
  bool lock(const group_member& who, const local_queue& queue);
  void unlock(const group_member& who, const local_queue& queue);
  bool is_locked(const local_queue& queue) const;
  /// `who` still has the queues that it names and no others: each that it had locked and was asked
  /// to give back is released, though nobody heard it say so.
  news keep_only(const group_member& who, const std::vector<local_queue>& queues);

  /// A sign of life.
  void hear(const group_member& who, time_point now);
  /// Unless it is heard by then, it has no more time to release queues that it has not locked.
  void expect_by(const group_member& who, time_point deadline);

  /// The same client continues in another session. Its claims stay locked, and expire as before.
  void transfer_claims(const group_member& from, const group_member& to);

  /// `who` is no member any more. Its queues are free until `want` gives them away.
  void remove(const group_member& who, farewell how);

  /// The topic was deleted: its owners are told to give its queues back. What they commit until
  /// then is void, even if there is a topic of that name again.
  news forget(const topic_name& topic, time_point now);

  /// Takes the queues whose release is overdue, and claims that were not repeated.
  news expire(time_point now);
  /// When `expire` has something to do next, as far as is known.
  std::optional<time_point> next_deadline() const;

  state state_of(const local_queue& queue) const;
  /// Empty when the queue is free or unknown.
  group_member owner_of(const local_queue& queue) const;

  /// All that has an owner, sorted, for the next leader of the group.
  std::vector<queue_owner> owners() const;

  /// False while another member owns the queue, and when a free one was taken from the client
  /// against its will: what it commits is from before. A tool, without a client id, may always.
  bool may_commit(const group_member& who, const local_queue& queue) const;

  /// What is wrong; empty when all is well. Tests ask after each step.
  std::string check_invariants() const;

  /// Takings by force that are remembered; the oldest are forgotten first.
  static constexpr std::size_t evictions_max = 10'000;

private:
  struct entry {
    state is = state::free;
    group_member owner;      ///< nobody: free
    group_member wanted;     ///< by the allocation; nobody: it wants none
    group_member claimant;   ///< waits until the owner has given it back
    time_point time{};       ///< moving: when it is to be free; claimed: when that was said last
    time_point claimed_at{}; ///< by `claimant`
    bool is_locked = false;
    bool is_void = false; ///< its topic was deleted, or it was revoked while locked
  };
  struct eviction {
    client_id client;
    local_queue queue;

    bool operator==(const eviction&) const = default;
  };
  struct member {
    std::int64_t revision = 0;
    std::set<local_queue> queues; ///< assigned ones, without those that move
    time_point heard{};
    time_point expected_by = time_point::max();
  };
  using told_members = std::set<group_member>;

  static void enter(entry& what, state next, const group_member& owner);
  void give(const local_queue& queue, entry& what, told_members& told);
  void ask_back(const local_queue& queue, entry& what, time_point now, told_members& told);
  void evict(const local_queue& queue, entry& what);
  std::optional<time_point> end_of(const entry& what) const;
  news tell(const told_members& told);

  time_limits limits_;
  std::int64_t last_revision_ = 0;
  std::map<local_queue, entry> queues_;
  std::map<group_member, member> members_; ///< those that are told their queues
  std::deque<eviction> evictions_;         ///< oldest first; read only for queues that nobody owns
};

} // namespace cafmq
