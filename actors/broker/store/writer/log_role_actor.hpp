#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/replication_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/store/repeat_window.hpp"
#include "actors/broker/store/staged_copy.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"

namespace cafmq::writing {

/// Whether the log is the master's or a copy: it changes between the two, appends what the master
/// has sent, and tells the log source what other replicas may fetch.
class log_role : writer_part {
public:
  using writer_part::writer_part;

  bool is_copy() const { return is_copy_; }
  /// Since it was a copy last, or since the start.
  bool has_led() const { return has_led_; }
  bool may_store() const;
  caf::error not_master() const;
  /// Whether a copy confirms records only when they are synced.
  bool must_sync_copy() const;

  caf::result<log_extent> lead(const lead_log& order);
  caf::result<log_extent> follow(const begin_copy& how);
  /// Whether a `lead` or `follow` waits for background work.
  bool has_changes() const { return !changes_.empty(); }
  /// Runs those that need not wait any more.
  void run_changes();

  caf::expected<copy_appended> append(const log_piece& piece);
  caf::result<copy_appended> take_retained(const append_retained& more);
  caf::result<log_healed> repair(const heal_log& request);

  /// The sender of the current message is the log source.
  void take_source();
  void forget_source() { source_ = nullptr; }
  /// If anything has changed for it.
  void tell_source(std::vector<topic_deletion> deletions = {});

  caf::result<log_health> health();
  /// The open burst ends with a message that had waited in this broker, and begins at `position`.
  void note_delivery(log_position position);
  /// The log ends with a lock or a start position.
  void note_grant();
  /// Whether the disk has refused the last ones.
  void set_lacks_grants(bool lacks) { lacks_grants_ = lacks; }
  repeat_window& repeats() { return repeats_; }

private:
  struct log_change {
    std::function<void()> run;
    std::function<bool()> keeps_files; // then it need not wait for a checkpoint
  };

  caf::result<log_extent> change_log(std::function<caf::expected<void>()> change,
                                     std::function<bool()> keeps_files);
  log_position offered_end() const;

  bool is_copy_ = false;
  bool has_led_ = false;
  bool master_syncs_ = false; // as in the last `log_piece`
  log_position epoch_start_;  // while it leads
  std::deque<log_change> changes_;
  staged_copy staged_;
  log_source_handle source_; // null: no replica has asked for the log
  std::optional<log_grown> told_;
  log_position deliveries_end_;
  log_position grants_end_;
  bool lacks_grants_ = false;
  repeat_window repeats_;
};

} // namespace cafmq::writing
