#pragma once

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "actors/rules/confirmation.hpp"
#include "messages/copying.hpp"

namespace cafmq {

/// What a master can say of a message that it has stored.
enum class copy_verdict : std::uint8_t {
  wait,        ///< nothing yet
  acknowledge, ///< it is as safe as the rule asks
  no_copy,     ///< stored, and there is no slave to copy it
  late,        ///< stored, and the slave did not confirm in time
  unknown,     ///< stored, but another master may have taken over: then it is lost
};

/// Those who wait until the copies of a log have got behind a position.
template <class Ticket>
class copy_waiters {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit copy_waiters(std::chrono::milliseconds limit = std::chrono::seconds{3},
                        std::int32_t replicas_min = 1)
      : limit_(limit), replicas_min_(replicas_min) {}

  void set_limits(std::chrono::milliseconds limit, std::int32_t replicas_min) {
    limit_ = limit;
    replicas_min_ = replicas_min;
  }

  copy_rule rule() const { return rule_; }
  void set_rule(copy_rule rule) {
    rule_ = rule;
    copied_ = {};
    has_copies_ = false;
    replicas_ = 1;
  }
  /// Everything before `copied` has the copies that the rule asks for.
  void advance(log_position copied, bool has_copies, std::int32_t replicas = 1) {
    replicas_ = replicas;
    copied_ = copied;
    has_copies_ = has_copies;
  }
  std::size_t size() const { return waiting_.size(); }
  log_position copied() const { return copied_; }
  std::int32_t replicas() const { return replicas_; }
  /// D20: no message is acknowledged now.
  bool lacks_replicas() const { return replicas_ < replicas_min_; }

  /// Whether a record that is stored now can get the replicas that SEND_OK needs.
  bool can_acknowledge() const {
    return !lacks_replicas() && (rule_ != copy_rule::one_copy || has_copies_);
  }

  /// `has_lease`: nobody else can be the master now. `patience`: how long missing replicas are
  /// waited for, or `until_safe_from_elections`.
  copy_verdict judge(log_position end, std::chrono::nanoseconds waited, bool has_lease,
                     std::chrono::milliseconds patience = {}) const {
    if (lacks_replicas() && waited < std::min(patience, limit_)) return copy_verdict::wait;
    if (lacks_replicas() && patience != until_safe_from_elections)
      return has_lease ? copy_verdict::no_copy : copy_verdict::unknown;
    const bool is_late = waited >= limit_;
    switch (rule_) {
      case copy_rule::none: break;
      case copy_rule::one_copy:
        if (end <= copied_) return copy_verdict::acknowledge;
        if (!has_copies_) return copy_verdict::no_copy;
        return is_late ? copy_verdict::late : copy_verdict::wait;
      case copy_rule::all_copies:
        // A copy that confirms has heard of no later master; without any, the lease must say so.
        if (end <= copied_ && has_copies_) return copy_verdict::acknowledge;
        if (end > copied_) {
          if (!is_late) return copy_verdict::wait;
          return has_lease ? copy_verdict::late : copy_verdict::unknown;
        }
        break;
    }
    if (has_lease) return copy_verdict::acknowledge;
    return is_late ? copy_verdict::unknown : copy_verdict::wait;
  }

  void add(log_position end, time_point now, Ticket ticket,
           std::chrono::milliseconds patience = {}) {
    assert(waiting_.empty() || waiting_.back().since <= now);
    waiting_.push_back({end, now, patience, std::move(ticket)});
  }
  /// Calls `tell(ticket, verdict)` for each who need not wait any more, in the order in which they
  /// came.
  template <class Tell>
  void settle(time_point now, bool has_lease, Tell&& tell) {
    const auto is_settled = [&](waiter& one) {
      const auto verdict = judge(one.end, now - one.since, has_lease, one.patience);
      if (verdict == copy_verdict::wait) return false;
      // D18: without a lease, only the copies show that no other master has taken over.
      assert(verdict != copy_verdict::acknowledge || has_lease
             || (rule_ != copy_rule::none && one.end <= copied_));
      tell(one.ticket, verdict);
      return true;
    };
    // Usually only the oldest leave, and then the others need not move.
    while (!waiting_.empty() && is_settled(waiting_.front()))
      waiting_.pop_front();
    std::erase_if(waiting_, is_settled);
  }
  /// Ends all waiting.
  template <class Tell>
  void end(Tell&& tell) {
    for (auto& one : std::exchange(waiting_, {}))
      tell(one.ticket);
  }
  /// When the first of them has waited for too long.
  std::optional<time_point> next_deadline() const {
    if (waiting_.empty()) return std::nullopt;
    return waiting_.front().since + limit_;
  }

private:
  struct waiter {
    log_position end;
    time_point since;
    std::chrono::milliseconds patience;
    Ticket ticket;
  };

  std::chrono::milliseconds limit_;
  std::int32_t replicas_min_;
  std::int32_t replicas_ = 1;
  copy_rule rule_ = copy_rule::none;
  log_position copied_;
  bool has_copies_ = false;
  std::deque<waiter> waiting_; // as they came, so that the first is the first to be late
};

} // namespace cafmq
