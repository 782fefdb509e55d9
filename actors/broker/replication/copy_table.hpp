#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/copying.hpp"

namespace cafmq {

/// How far each slave has copied the master's log, and what that means for waiting sends.
///
/// A slave counts as in sync when it has caught up within a limit.
///
/// A slave that works asks for the next piece as soon as it has one. When it does not, no send
/// waits for it much longer: its controllers would not make it the master either.
class copy_table {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct time_limits {
    std::chrono::milliseconds silence{20'000};         ///< then a slave is lost
    std::chrono::milliseconds catch_up{15'000};        ///< behind for longer, it is not in sync
    std::int64_t behind_bytes_max = 256 * 1024 * 1024; ///< one_copy does not wait for it then
    std::chrono::milliseconds answer{2'000};           ///< from a piece to the next question
  };

  copy_table() = default;
  explicit copy_table(time_limits limits, std::int32_t replicas_min = 1)
      : limits_(limits), replicas_min_(replicas_min) {}

  /// `master`: this replica's id in the sets of `order`.
  void require(require_copies order, std::int64_t master);
  void set_limits(time_limits limits, std::int32_t replicas_min) {
    limits_ = limits;
    replicas_min_ = replicas_min;
    require(order_, master_);
  }

  void follow(std::int64_t member, std::string address, std::string copy_id, time_point now);
  /// The member has everything before `position`, and the log up to `sent` is on its way there.
  /// False: it does not follow.
  bool hear(std::int64_t member, log_position position, log_position log_end, time_point now,
            log_position sent = {});
  /// The member has got what it asked for.
  void serve(std::int64_t member, time_point now);
  void lose(std::int64_t member);
  /// Those that hang, or are behind for too long, have to catch up anew to count. Call it several
  /// times within `answer`.
  void drop_slow(time_point now);
  /// Slaves that were silent for too long are lost. Returns them.
  std::vector<std::int64_t> expire(time_point now);

  copies_advanced progress(log_position log_end) const;
  /// How much of the log is on the write quorum of `set`, if the master has it up to `at_master`.
  log_position committed_in(const replica_set& set, log_position at_master = {INT64_MAX}) const;
  std::vector<std::int64_t> in_sync(time_point now) const;
  const std::string& copy_id_of(std::int64_t member) const { return copies_.at(member).copy_id; }

  bool follows(std::int64_t member) const { return copies_.contains(member); }
  /// It follows, and has not asked for anything yet.
  bool is_new(std::int64_t member) const {
    const auto found = copies_.find(member);
    return found != copies_.end() && !found->second.has_begun;
  }
  std::vector<copy_status> all(log_position log_end, time_point now) const;

private:
  struct copy {
    std::string address;
    std::string copy_id;
    log_position position;
    time_point heard;
    time_point caught_up{};             ///< when it had the whole log last
    log_position end_then;              ///< the log's, when it was heard before
    time_point then{};                  ///< when that was
    std::optional<time_point> served{}; ///< nullopt: it owes no acknowledgement
    bool hangs = false;
    bool has_begun = false; ///< it copies; one that follows may still find that it cannot
    bool has_caught_up = false;
  };

  time_limits limits_;
  std::int32_t replicas_min_ = 1; ///< minInSyncReplicas
  require_copies order_;
  std::int64_t master_ = 0;
  std::map<std::int64_t, copy> copies_;
  time_point last_look_{};
};

} // namespace cafmq
