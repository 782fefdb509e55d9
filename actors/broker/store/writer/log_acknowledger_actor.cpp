#include "actors/broker/store/writer/log_acknowledger_actor.hpp"

#include <algorithm>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/received_message.hpp"

namespace cafmq::writing {

namespace {

std::int64_t milliseconds(std::chrono::nanoseconds span) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(span).count();
}

} // namespace

void log_acknowledger::start() {
  slow_sends_ = slow_requests{log_.parts.slow_request};
  set_limits(log_.parts.copy_limit, log_.parts.replicas_min);
}

void log_acknowledger::set_limits(std::chrono::milliseconds copy_limit, std::int32_t replicas_min) {
  if (std::exchange(log_.parts.replicas_min, replicas_min) != replicas_min) majority_ = 1;
  log_.parts.copy_limit = copy_limit;
  copies_.set_limits(copy_limit, std::max(replicas_min, majority_));
  advance();
}

void log_acknowledger::set_rule(copy_rule rule) {
  copies_.set_rule(rule);
  on_slaves_ = {};
}

bool log_acknowledger::needs_sync() const {
  if (planted(bug::acknowledge_before_sync)) return false;
  if (log_.role.is_copy()) return log_.role.must_sync_copy();
  if (planted(bug::count_unsynced_master) && rule() == copy_rule::all_copies) return false;
  return log_.config.flush_disk == flush_disk_type::sync_flush || is_only_copy();
}

log_position log_acknowledger::durable_end() const {
  if (!needs_sync()) return store().end();
  // Slaves report what they have synced only under SYNC_FLUSH.
  const bool counts_slaves = log_.config.flush_disk == flush_disk_type::sync_flush;
  return std::max(store().synced_end(), counts_slaves ? on_slaves_ : log_position{});
}

bool log_acknowledger::has_lease() const {
  return !log_.parts.lease || log_.parts.lease->holds(now());
}

std::optional<std::string> log_acknowledger::replica_shortage() const {
  if (log_.role.is_copy() || !copies_.lacks_replicas()) return std::nullopt;
  return "only " + std::to_string(copies_.replicas()) + " of the "
         + std::to_string(std::max(log_.parts.replicas_min, majority_))
         + " required replicas (minInSyncReplicas) in sync; start the missing replicas, or free "
           "their disks if cafmq doctor says disk full";
}

void log_acknowledger::add(waiting_send send) {
  send.written = now();
  if (send.wants_copy || is_only_copy())
    await_disk(std::move(send), {});
  else
    await_copies(std::move(send), {});
}

caf::result<send_receipt> log_acknowledger::confirm_all(const confirm_log& request) {
  if (log_.role.is_copy())
    return make_error(errc::outcome_unknown, "this broker is no longer the master; the change may "
                                             "or may not have reached its successor");
  if (request.patience == until_safe_from_elections && rule() == copy_rule::all_copies) {
    log_.role.note_grant();
    if (const auto reason = store().refusal();
        reason && request.lacks_change && log_.role.may_store())
      return make_error(errc::io_error, *reason);
  }
  if (request.lacks_change && rule() != copy_rule::none)
    return send_receipt{send_status::slave_not_available, {}, {}};
  auto promise = log_.self->make_response_promise<send_receipt>();
  waiting_send waiter{promise, {}, store().end(), true, now()};
  waiter.is_send = false;
  // A change that the log lacks is in its file, whatever becomes of the log.
  if (request.lacks_change)
    await_copies(std::move(waiter), request.patience);
  else
    await_disk(std::move(waiter), request.patience);
  return promise;
}

void log_acknowledger::await_disk(waiting_send send, std::chrono::milliseconds patience) {
  if (send.end <= durable_end()) return await_copies(std::move(send), patience);
  const auto end = send.end;
  unsynced_.add(end, {std::move(send), patience});
}

void log_acknowledger::await_copies(waiting_send send, std::chrono::milliseconds patience) {
  const bool holds_lease = has_lease();
  const bool waits_for_none =
    rule() == copy_rule::none || !send.wants_copy || planted(bug::acknowledge_before_copy);
  const auto verdict = waits_for_none && holds_lease
                         ? copy_verdict::acknowledge
                         : copies_.judge(send.end, {}, holds_lease, patience);
  send.stored = now();
  if (verdict != copy_verdict::wait) return answer(send, verdict);
  const auto end = send.end;
  const auto stored = send.stored;
  copies_.add(end, stored, std::move(send), patience);
  watch_copies();
}

/// L11: consumers see a record no earlier than its sender could get SEND_OK, or under the other
/// rules than this replica's disk has it.
void log_acknowledger::advance() {
  log_.role.tell_source();
  if (!log_.role.is_copy()) {
    const auto durable = std::min(durable_end(), store().end());
    auto shown = planted(bug::publish_before_append) ? store().end() : durable;
    if (rule() == copy_rule::all_copies) shown = std::min(shown, copies_.copied());
    log_.appender.tell_advanced(store().confirm(shown));
    store().hold_back(needs_sync() || rule() == copy_rule::all_copies);
    unsynced_.settle(durable, [this](unsynced_send& one) {
      if (one.send.is_send && now() - one.send.written > log_.config.sync_flush_timeout)
        one.send.receipt.status = send_status::flush_disk_timeout;
      await_copies(std::move(one.send), one.patience);
    });
  }
  if (needs_sync() && !planted(bug::publish_before_append)) log_.syncer.sync_soon();
}

void log_acknowledger::take_progress(const copies_advanced& progress) {
  if (std::exchange(majority_, progress.replicas_min) != majority_)
    copies_.set_limits(log_.parts.copy_limit, std::max(log_.parts.replicas_min, majority_));
  copies_.advance(progress.copied, progress.has_copies, progress.replicas);
  on_slaves_ = progress.copied_by_slaves;
  if (log_.role.is_copy()) log_.appender.tell_advanced(store().confirm(progress.copied));
  advance();
  settle_copies();
}

void log_acknowledger::expire() {
  is_expiry_scheduled_ = false;
  settle_copies();
}

void log_acknowledger::refuse_unsynced(const std::string& reason) {
  if (unsynced_.empty()) return;
  log::error("sends-refused", unsynced_.size(), " waiting sends are refused: ", reason);
  unsynced_.refuse([&](unsynced_send& one) {
    one.send.promise.deliver(make_error(
      errc::outcome_unknown, "the message is stored, but the disk is failing: " + reason));
  });
}

void log_acknowledger::end(copy_verdict verdict) {
  copies_.end([=, this](waiting_send& send) { answer(send, verdict); });
  unsynced_.refuse([this](unsynced_send& one) { answer(one.send, copy_verdict::unknown); });
}

void log_acknowledger::answer(waiting_send& send, copy_verdict verdict) {
  if (verdict == copy_verdict::unknown) {
    send.promise.deliver(
      make_error(errc::outcome_unknown,
                 "this broker may no longer be the master; the message or change may or may not "
                 "be stored"));
    return;
  }
  if (verdict == copy_verdict::no_copy) send.receipt.status = send_status::slave_not_available;
  if (verdict == copy_verdict::late) send.receipt.status = send_status::flush_slave_timeout;
  if (send.needs_replicas && verdict != copy_verdict::acknowledge
      && !planted(bug::confirm_unreplicated)) {
    send.promise.deliver(refusal_in(send.receipt));
    return;
  }
  if (!send.is_send) return static_cast<void>(send.promise.deliver(send.receipt));
  const auto time = now();
  send.receipt.commit_micros =
    std::chrono::duration_cast<std::chrono::microseconds>(time - send.written).count();
  send.promise.deliver(send.receipt);
  const auto took = time - send.taken;
  if (log_.parts.counters) log_.parts.counters->sends.count(took);
  if (slow_sends_.is_slow(took)) tell_slow(send);
}

void log_acknowledger::settle_copies() {
  copies_.settle(now(), has_lease(),
                 [this](waiting_send& send, copy_verdict verdict) { answer(send, verdict); });
  watch_copies();
}

void log_acknowledger::watch_copies() {
  const auto next = copies_.next_deadline();
  if (!next || std::exchange(is_expiry_scheduled_, true)) return;
  log_.self->delayed_send(log_.self, std::max<caf::timespan>(*next - now(), caf::timespan{0}),
                          expire_copies{});
}

/// The message is read again from the log only when there is a line to write.
void log_acknowledger::tell_slow(const waiting_send& send) {
  const auto left_out = slow_sends_.next_line(now());
  if (!left_out) return;
  const auto found = store().view()->view_message(send.receipt.first_position);
  if (!found) return; // retention was faster
  const received_message message{found->records, 0, nullptr};
  const auto record = check_record(found->records.span()).record;
  local_queue queue{{std::string{record.topic}}, record.queue};
  if (const auto waits = bring_back(record)) queue = waits->own;
  const auto stored = send.stored;
  const auto copied = milliseconds(now() - stored);
  log::warn("send-slow", log::one_message{message.msg_id(), message.trace_id()}, " from ",
            log::as{"client", message.born_host()}, " to queue ", queue.id, " of topic ",
            queue.topic, " was acknowledged after ",
            log::as{"tookMs", milliseconds(now() - send.taken)}, " ms: storing it took ",
            log::as{"storingMs", milliseconds(stored - send.taken)},
            " ms, waiting for other replicas ", log::as{"copiesMs", copied}, " ms",
            *left_out == 0 ? "" : "; " + std::to_string(*left_out) + " more since the last report");
}

} // namespace cafmq::writing
