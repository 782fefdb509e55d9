#pragma once

#include <caf/typed_response_promise.hpp>
#include <chrono>
#include <optional>
#include <string>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/store/copy_waiters.hpp"
#include "actors/broker/store/log/log_progress.hpp"
#include "actors/broker/store/slow_requests.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::writing {

/// A send whose records are in the log, or a request to confirm the log.
struct waiting_send {
  caf::typed_response_promise<send_receipt> promise;
  send_receipt receipt;
  log_position end;                     ///< of its last record
  bool wants_copy = false;              ///< false: with WAIT=false
  caf::actor_clock::time_point taken{}; ///< by the broker
  bool needs_replicas = false;          ///< as in `local_send`
  bool is_send = true;                  ///< false: for `confirm_log`
  caf::actor_clock::time_point written{};
  caf::actor_clock::time_point stored{}; ///< when it was on disk, if it waited for that
};

/// Decides when records are safe: it then shows them to consumers, and responds to their senders.
/// A send first waits until it is on disk, here or on a quorum of slaves, and then for its
/// replicas.
class log_acknowledger : writer_part {
public:
  using writer_part::writer_part;

  void start();
  void set_limits(std::chrono::milliseconds copy_limit, std::int32_t replicas_min);
  /// This log is the master's from now on.
  void set_rule(copy_rule rule);

  copy_rule rule() const { return copies_.rule(); }
  const copy_waiters<waiting_send>& copies() const { return copies_; }
  /// Whether records count only when they are synced.
  bool needs_sync() const;
  /// What a power failure of all machines cannot take back, if `needs_sync`.
  log_position durable_end() const;
  /// Why new messages would have too few replicas; nullopt: they would not.
  std::optional<std::string> replica_shortage() const;

  void add(waiting_send send);
  caf::result<send_receipt> confirm_all(const confirm_log& request);
  /// After the log has grown or was synced.
  void advance();
  void take_progress(const copies_advanced& progress);
  void expire();
  /// The disk has failed: those that wait for it get outcome_unknown.
  void refuse_unsynced(const std::string& reason);
  /// Ends all waiting.
  void end(copy_verdict verdict);

private:
  struct unsynced_send {
    waiting_send send;
    std::chrono::milliseconds patience{};
  };

  /// D20: timers and consumers go on below minInSyncReplicas. A message is then synced before it is
  /// shown, or its source is marked as done, so that a power failure cannot take it back.
  bool is_only_copy() const { return rule() == copy_rule::all_copies && copies_.lacks_replicas(); }
  bool has_lease() const;
  void await_disk(waiting_send send, std::chrono::milliseconds patience);
  void await_copies(waiting_send send, std::chrono::milliseconds patience);
  void answer(waiting_send& send, copy_verdict verdict);
  void settle_copies();
  void watch_copies();
  void tell_slow(const waiting_send& send);

  log_waiters<unsynced_send> unsynced_;
  copy_waiters<waiting_send> copies_;
  log_position on_slaves_;    // as `copies_advanced::copied_by_slaves`
  std::int32_t majority_ = 1; // as `copies_advanced::replicas_min`
  bool is_expiry_scheduled_ = false;
  slow_requests slow_sends_;
};

} // namespace cafmq::writing
