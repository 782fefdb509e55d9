#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/record.hpp"

// A commit log that has copies on other members, or is one.

namespace cafmq::writing {

namespace {

bool is_one_record(const log_piece& piece) {
  const auto bytes = piece.bytes.span();
  return !bytes.empty() && record_size(bytes) == std::ssize(bytes);
}

} // namespace

caf::error commit_log_state::not_master() const {
  return make_error(errc::is_slave, "this broker is not the master now; nothing was stored");
}

/// What is stored now could be cut off, and consumers may have seen it by then.
bool commit_log_state::may_store() const {
  return !is_copy && !(parts.lease && parts.lease->has_lapsed(now()));
}

std::optional<std::string> commit_log_state::replica_shortage() const {
  if (is_copy || !copies.lacks_replicas()) return std::nullopt;
  return "only " + std::to_string(copies.replicas()) + " of the "
         + std::to_string(parts.replicas_min)
         + " required replicas (minInSyncReplicas) in sync; start the missing replicas, or free "
           "their disks if cafmq doctor says disk full";
}

log_health commit_log_state::health() {
  return {store().extent(), store().refusal().has_value(),
          has_led && deliveries_end > store().view()->confirmed_end(),
          has_led && may_store() && grants_end > copies.copied(), lacks_grants};
}

/// Answers a send that is stored, once it has the copies that it needs.
void commit_log_state::acknowledge(waiting_send send, std::chrono::milliseconds patience) {
  const bool has_lease = !parts.lease || parts.lease->holds(now());
  const bool waits_for_none =
    copies.rule() == copy_rule::none || !send.wants_copy || planted(bug::acknowledge_before_copy);
  const auto verdict = waits_for_none && has_lease
                         ? copy_verdict::acknowledge
                         : copies.judge(send.end, {}, has_lease, patience);
  if (verdict != copy_verdict::wait) return answer(send, verdict);
  send.stored = now();
  copies.add(send.end, *send.stored, std::move(send), patience);
  watch_copies();
}

void commit_log_state::answer(waiting_send& send, copy_verdict verdict) {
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
  send.promise.deliver(send.receipt);
  if (!send.is_send) return;
  const auto took = now() - send.taken;
  if (parts.counters) parts.counters->sends.count(took);
  if (slow_sends.is_slow(took)) tell_slow(send);
}

void commit_log_state::settle_copies() {
  copies.settle(now(), !parts.lease || parts.lease->holds(now()),
                [this](waiting_send& send, copy_verdict verdict) { answer(send, verdict); });
  watch_copies();
}

void commit_log_state::watch_copies() {
  const auto next = copies.next_deadline();
  if (!next || std::exchange(expiry_due, true)) return;
  self->delayed_send(self, std::max<caf::timespan>(*next - now(), caf::timespan{0}),
                     expire_copies{});
}

void commit_log_state::advance_copies(const copies_advanced& news) {
  const bool had_replicas = !is_only_copy();
  copies.advance(news.copied, news.has_copies, news.replicas);
  if (had_replicas && is_only_copy()) {
    sync_asked = true;
    close_burst();
    if (store().unsynced_bytes() > 0)
      static_cast<void>(store().sync()); // a failure stops the store
  }
  tell_advanced(store().confirm(news.copied));
  settle_copies();
}

/// Nobody may sync the log's files while they change.
caf::result<log_extent> commit_log_state::change_log(std::function<caf::expected<void>()> change,
                                                     std::function<bool()> keeps_files) {
  close_burst();
  auto promise = self->make_response_promise<log_extent>();
  auto go_on = [=, this]() mutable {
    watch_clock();
    tier_facts = nullptr;
    const auto changed = change();
    tell_source(); // the log may end earlier now
    if (changed)
      promise.deliver(store().extent());
    else
      promise.deliver(changed.error());
  };
  log_changes.push_back({go_on, std::move(keeps_files)});
  continue_when_idle();
  return promise;
}

caf::result<log_extent> commit_log_state::lead(const lead_log& order) {
  const auto change = [=, this]() -> caf::expected<void> {
    // The next number may have been given already, in a log that went with its disk.
    const auto epoch = order.epoch == 0 ? parts.clock() : order.epoch;
    if (auto saved = store().set_acknowledges_all(order.rule != copy_rule::all_copies); !saved)
      return saved;
    if (auto begun = store().lead(epoch); !begun) return begun;
    if (consumers.is_known()) find_starts();
    is_copy = false;
    has_led = true;
    lacks_grants = false;
    static_cast<void>(staged.discard(store())); // or at the next change of role
    repeats.take_over(now(), store().has_deferred_messages());
    copies.set_rule(order.rule);
    store().hold_back(order.rule == copy_rule::all_copies);
    if (order.rule != copy_rule::all_copies) tell_advanced(store().confirm(store().end()));
    return caf::unit;
  };
  return change_log(change, [] { return true; });
}

/// What waits for copies may be cut off now, or may be in the new master's log.
caf::result<log_extent> commit_log_state::follow(const begin_copy& how) {
  const auto change = [=, this]() -> caf::expected<void> {
    const auto end = store().end();
    const auto messages_end = store().messages_end();
    // The lost site has crashed, so its manifest may lack the last minute of acknowledgements.
    if (parts.counters && parts.counters->is_learner && how.keep_until < end)
      store().assume_acknowledged();
    auto begun = store().begin_copy(how);
    if (begun) begun = staged.install(store(), how);
    tell_metadata_store();
    if (!begun) return begun.error();
    // Without controllers the lease never ends, and a master acknowledges all that it stores. The
    // manifest must say so, because its position may be a minute old after a crash.
    if (parts.lease && parts.lease->holds(now() + std::chrono::days{1}))
      if (auto saved = store().set_acknowledges_all(true); !saved) return saved;
    if (const auto cut = end - store().end(); cut > 0 && messages_end > store().end())
      log::warn("log-cut-to-master", "the last ", cut, " bytes of this log are ",
                how.is_redundant ? "replicated again, because some of them are corrupt"
                                 : "truncated, because the master's log does not have them; they "
                                   "are set aside in the store's directory truncated");
    is_copy = true;
    deleter.forget_failure();
    has_led = false;
    deliveries_end = grants_end = {};
    repeats = {};
    store().hold_back(true);
    copies.end([this](waiting_send& send) { answer(send, copy_verdict::unknown); });
    search_stalls(); // what is set aside is reported at once
    report();
    return caf::unit;
  };
  return change_log(change, [=, this] { return store().keeps_files(how); });
}

caf::result<copy_appended> commit_log_state::take_retained(const append_retained& more) {
  close_burst(); // the request may be from before this log began to lead
  const auto end = more.staged_for
                     ? staged.add(store(), *more.staged_for, more.records.span(), now())
                     : store().append_retained(more.records.span());
  if (!end) return end.error();
  return copy_appended{*end};
}

/// Also a piece that does not fit is taken up to where it stops to fit.
caf::expected<copy_appended> commit_log_state::append(const log_piece& piece) {
  if (!is_copy) return make_error(errc::is_slave, "this log is not following a master");
  const auto former_metadata_end = metadata_end();
  auto done = store().append_copy(piece, parts.clock());
  if (store().has_burst() && !store().is_broken()) {
    auto written = store().commit();
    if (written && config.flush_disk == flush_disk_type::sync_flush) written = store().sync();
    if (written) tell_advanced(store().publish(parts.clock()));
    if (!written) done = written;
  }
  tell_advanced(store().confirm(piece.confirmed));
  if (parts.tier && !refresh_large_catalog()) store().refresh_catalog();
  if (metadata_end() != former_metadata_end) tell_metadata_store();
  tell_source(); // a master that has lost messages may come for them
  if (store().is_disk_filling()) clean();
  tell_change();
  flush_if_large();
  if (!done) return done.error();
  if (is_one_record(piece) && parts.home != nullptr) parts.home->expect_replica();
  return copy_appended{store().end()};
}

caf::result<log_healed> commit_log_state::heal(const heal_log& gift) {
  close_burst();
  tell_damage(); // before the line that says it is over
  const auto healed = store().heal(gift.begin, gift.records.span());
  if (!healed) return healed.error();
  ++integrity.repaired_ranges;
  note_repair();
  tell_metadata_store();
  log::info("log-healed", "corrupt messages at log position ", gift.begin,
            " were restored from another replica");
  return log_healed{*healed};
}

void commit_log_state::let_copy() {
  source = caf::actor_cast<log_source_handle>(self->current_sender());
  tell_source();
}

void commit_log_state::tell_source() {
  if (source) self->send(source, log_grown{store().end()});
}

} // namespace cafmq::writing
