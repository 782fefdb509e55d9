#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "actors/broker/consumer_group/carried_positions.hpp"
#include "actors/broker/consumer_group/cluster_queues.hpp"
#include "actors/broker/consumer_group/consumer_group_settings.hpp"
#include "actors/broker/consumer_group/former_owners.hpp"
#include "actors/broker/consumer_group/group_membership.hpp"
#include "actors/broker/consumer_group/offset_table.hpp"
#include "actors/broker/consumer_group/ownership_table.hpp"
#include "actors/broker/consumer_group/queue_facts.hpp"
#include "actors/broker/consumer_group/reset_table.hpp"
#include "actors/rules/reset_history.hpp"
#include "messages/controlling.hpp"

namespace cafmq {

/// What the actor has to do after events of a `progress_machine`.
struct progress_effects {
  struct member_notice {
    group_member to;
    std::variant<queue_assignment, group_moved> content;
  };
  enum class cause : std::uint8_t { consumed, reset, corrected };
  struct offset_change {
    local_queue queue;
    queue_offset from;
    queue_offset to;
    cause why;
  };

  std::vector<member_notice> notices; ///< to be sent in this order
  std::vector<offset_change> offset_changes;
  std::vector<reset_table::ticket> finished_resets;
  std::vector<std::chrono::milliseconds> rebalance_after; ///< former owners' time limits
  bool needs_rebalance = false;
  bool needs_save = false;
  bool may_have_free_queues = false;
};

/// A consumer group's progress on one broker: subscriptions, queue owners, locks, offsets, start
/// positions and resets. Its tables change only through the events below, which keep these rules:
///
/// - A commit counts only if nobody else owns the queue, and the client is of its generation.
/// - A remoting push consumer lowers no offset that another member or an earlier master has stored.
/// - A reset takes effect when nobody uses the queue, and nobody gets the queue before that.
/// - A new lock or start position is a *grant*. No client may learn of it before `confirm_grants`.
/// - A machine that is built from the saved changes honours all confirmed locks and resets.
class progress_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using process = group_membership::process;
  using connection = reset_table::connection;
  using finished_by_queue = std::map<local_queue, std::vector<finished_range>>;
  using grant_number = std::uint64_t;

  progress_machine() = default;
  progress_machine(const consumer_group_settings& config, group_name group, queue_facts facts,
                   const std::vector<queue_position>& offsets,
                   const std::vector<queue_owner>& owners, const std::vector<queue_reset>& resets,
                   time_point now);

  progress_effects take_effects() { return std::exchange(effects_, {}); }

  const group_membership& membership() const { return membership_; }
  /// For those that are not members, and for changes that the actor has to apply.
  subscription_sets& subscribers() { return membership_.wishes(); }
  const ownership_table& owners() const { return owners_; }
  const offset_table& offsets() const { return offsets_; }
  const queue_facts& facts() const { return facts_; }
  /// Of the present members.
  const std::map<topic_name, subscription>& subscriptions() const {
    return membership_.subscriptions();
  }

  // -- members (progress_machine.cpp) ------------------------------------------------------------
  /// Errors: as for `group_membership::join`.
  caf::expected<group_membership::join_outcome>
  join(const join_consumer_group& request, process sender, connection over, time_point now);
  /// A sign of life.
  void hear(const group_member& who, time_point now);
  /// False: it is no member.
  bool leave(const group_member& who, time_point now);
  enum class process_end : std::uint8_t {
    died,
    cut_off, ///< O3: its clients go on, and rely on their locks
  };
  /// Returns the members that it had.
  std::vector<group_member> end_process(process ended, process_end how, time_point now);
  /// Removes and returns the silent members.
  std::vector<group_member> expire_members(time_point now);
  /// As `member_forwarded`.
  void note_forwarded(process session) { forwarded_.insert(session); }
  bool has_members_in(process sender) const;
  /// Whether it chooses its queues itself, as remoting clients do.
  bool is_choosing(const client_id& client) const;

  // -- the log (progress_machine.cpp) ------------------------------------------------------------
  std::vector<queue_position> take_changed_offsets() { return offsets_.take_changes(); }
  std::vector<offset_jump> take_jumps() { return std::exchange(jumps_, {}); }
  /// All owners and `reset_table::marks`, if they have changed.
  std::optional<save_owners> take_changed_owners(time_point now);
  grant_number last_grant() const { return last_grant_; }
  /// The log has the changes that were taken when `last_grant` was `number`.
  void confirm_grants(grant_number number);

  // -- queues and locks (progress_machine_queues.cpp) --------------------------------------------
  /// Runs the allocation. It waits for the queues of all topics, because a member that returns to
  /// a new machine would otherwise lose its queues for a moment.
  /// True: some queues get their new owners only when their start positions are confirmed.
  bool rebalance(const cluster_queues& queues, time_point now);
  /// Takes the queues whose release is overdue, and claims that were not repeated.
  void expire_owners(time_point now);
  /// Error: as for `claim_queue`.
  caf::expected<queue_claimed> claim(const group_member& who, const claim_queue& wanted,
                                     time_point now);
  /// For members that pop. False during a reset, or while another member has the queue; that one is
  /// asked to release it.
  bool claim_shared(const group_member& who, const local_queue& queue, time_point now);
  /// Ends a claim, even a locked one.
  void end_claim(const group_member& who, const local_queue& queue);
  /// Commits the positions, and gives their queues back.
  void release(const group_member& who, const std::vector<queue_position>& positions);
  /// Only a queue's owner may lock it. An assigned member names all queues that it has, so that a
  /// lost `release_queues` does not hold one for ever. True: the response has to wait for the log.
  bool lock(const group_member& sender, const std::vector<local_queue>& queues, time_point now);
  /// Those of the queues on whose locks the sender may rely.
  locked_queues confirmed_locks(const group_member& sender,
                                const std::vector<local_queue>& queues) const;
  /// The response to `lock`: the confirmed ones. The others stay the sender's for its next request,
  /// unless another member asks first.
  locked_queues report_locks(const group_member& sender, const std::vector<local_queue>& queues);
  void unlock(const group_member& sender, const std::vector<local_queue>& queues);

  /// Of a lane: the topics whose messages the broker takes for the parent, and since when.
  const std::map<topic_name, time_point>& handed_over() const { return handed_over_; }
  void hand_over(const std::set<topic_name>& topics, time_point now);

  // -- offsets (progress_machine_offsets.cpp) ----------------------------------------------------
  /// Error: system_busy, if a position may be from an earlier master or topic, or there is no room.
  caf::error commit(const group_member& who, const commit_offsets& request, connection over);
  /// The oldest unfinished message of a popped queue.
  void commit_popped(queue_position position);
  /// Chooses where pops begin in a queue without an offset.
  queue_offset choose_start(const local_queue& queue, consume_from from);
  /// Has no effect if the queue has an offset.
  void start_at(const queue_position& start);
  bool has_unconfirmed_start(const local_queue& queue) const { return new_starts_.contains(queue); }
  /// Progress that was made elsewhere. False: nothing has changed.
  bool merge(const queue_position& theirs, offset_table::precedence rule);

  /// Error: no_permission, if some member could not be moved.
  caf::error check_reset() const;
  /// Asks the queues back. The ticket appears in `finished_resets` when all have been moved.
  /// nullopt: there is nothing to store, as for broadcasting members. Pre: `check_reset` passes.
  /// `popped`: what pops have finished from the stored offsets on.
  std::optional<reset_table::ticket> reset(const std::vector<queue_position>& targets,
                                           const std::set<local_queue>& forward_only = {},
                                           finished_by_queue popped = {});

  /// The topic was deleted, or is removed from the group. False: it had no offsets.
  bool forget(const topic_name& topic, time_point now);

private:
  void resume(const group_member& who, const join_consumer_group& joined, connection over);
  void remove(const std::vector<group_member>& gone, ownership_table::farewell how, time_point now);
  bool is_on_standby(const group_member& who) const;
  group_member direct_member(const group_member& who) const;
  std::vector<queue_owner> owners_to_save(time_point now);

  void send_assignment(const group_member& who);
  void drop_positions(const group_member& who);
  void after_owner_change(const ownership_table::news& reassigned);
  bool claim_exclusive(const group_member& who, const local_queue& queue, time_point now);
  void release_claims(const group_member& who, std::vector<local_queue> queues);

  caf::error check_carried(const commit_offsets& request) const;
  bool may_commit(const group_member& who, const queue_position& position) const;
  bool is_stale_push_commit(const client_id& client, const queue_position& position) const;
  bool commit_all(const group_member& who, const std::vector<queue_position>& positions);
  offset_table::outcome set_offset(const queue_position& position, progress_effects::cause why);
  void note_start(const local_queue& queue, queue_offset start);
  void note_jump(offset_jump jump);
  void move_choosing_members(const std::vector<queue_position>& positions);
  void apply_resets();

  group_name group_;
  broker_name broker_;
  std::chrono::milliseconds lock_time_{0};
  queue_facts facts_;

  group_membership membership_;
  std::set<process> forwarded_;
  /// When members last went without a goodbye. They may still be at work.
  std::optional<time_point> deserted_at_;

  ownership_table owners_;
  former_owners former_;
  std::map<topic_name, time_point> handed_over_;

  offset_table offsets_;
  /// Who has stored the present offset, if its commit was `may_be_carried`.
  std::map<local_queue, client_id> last_committers_;
  std::optional<wall_time_ms> inherited_owners_at_;
  carried_positions carried_;
  reset_table resets_;
  std::optional<wall_time_ms> inherited_resets_at_;

  save_owners saved_owners_;        ///< sorted by queue
  bool has_dropped_owners_ = false; ///< since they were saved
  std::vector<offset_jump> jumps_;
  finished_by_queue popped_before_reset_;
  std::map<local_queue, grant_number> new_locks_;  ///< not confirmed yet
  std::map<local_queue, grant_number> new_starts_; ///< likewise
  /// Locks of choosing members that were told that they do not have them.
  std::map<local_queue, group_member> withheld_locks_;
  grant_number last_grant_ = 0;

  progress_effects effects_;
};

} // namespace cafmq
