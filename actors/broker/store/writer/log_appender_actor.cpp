#include "actors/broker/store/writer/log_appender_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/latest_values.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/rules/send_deadline.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq::writing {

/// Everything that the mailbox holds becomes one burst: the reminder that ends it is queued
/// behind.
void log_appender::open_burst() {
  if (std::exchange(burst_open_, true)) return;
  if (pacer_.open_burst(now()))
    log_.self->delayed_send(log_.self, burst_pacer::wait, commit_burst{});
  else
    log_.self->send(log_.self, commit_burst{});
}

/// Why a batch that no earlier attempt has stored is refused.
caf::error log_appender::check_new(const local_send& batch) const {
  const auto& acks = log_.acknowledger;
  if (const auto why = acks.replica_shortage(); why && !batch.was_accepted)
    return make_error(errc::service_not_available, "the broker is not accepting messages: " + *why);
  // Its sender keeps the message and tries again, so each attempt would leave a duplicate.
  if (batch.needs_replicas && !acks.copies().can_acknowledge()
      && !planted(bug::confirm_unreplicated))
    return make_error(errc::service_not_available,
                      "the broker is not accepting retries, dead letters, recalls or moves: "
                        + acks.replica_shortage().value_or("no slave is in sync; start one"));
  if (store().end() - acks.durable_end() > log_.config.send_bytes_in_flight_max)
    return make_error(errc::system_busy, "more than sendBytesInFlightMax bytes wait for the disk");
  return {};
}

caf::result<send_receipt> log_appender::take(const local_send& batch) {
  log_.follow_settings();
  if (!log_.role.may_store()) return log_.role.not_master();
  if (auto late = check_deadline(batch, now(), log_.parts.send_timeout)) return late;
  if (log_.deleter.is_deleting(batch.topic.value))
    return make_error(errc::service_not_available,
                      "topic " + batch.topic.value + " is being deleted");
  if (batch.is_key_copy) {
    close_burst(); // a newer value may be in it
    const auto rest = without_outdated_copies(*store().contents(), batch);
    if (!rest) return rest.error();
    return rest->batch.count > 0 ? take(rest->batch) : confirm(batch, rest->receipt, store().end());
  }
  auto earlier = batch.only_lists_referrals ? earlier_send{} : log_.repeats.find(batch);
  if (earlier.conflict) return refuse_or_wait(batch, earlier);
  if (batch.only_finds) return take_search(batch, std::move(earlier));
  if (!earlier.messages.empty()) return take_repeat(batch, earlier);
  if (batch.only_searches) return make_error(errc::message_not_found);
  auto receipt = append_new(batch);
  if (!receipt) return std::move(receipt.error());
  return respond_after_burst(batch, std::move(*receipt));
}

/// Adds messages that are no repeats to the burst.
caf::expected<send_receipt> log_appender::append_new(const local_send& batch) {
  if (batch.refusal) return batch.refusal;
  if (auto refused = check_new(batch)) return refused;
  if (auto refused = log_.size_limits.check(batch)) return refused;
  if (auto refused = log_.repeats.check_room(batch)) return refused;
  auto receipt = store().append(batch, log_.record_time());
  if (!receipt) {
    if (batch.was_accepted && code_of(receipt.error()) == errc::message_illegal)
      log_.reporter.drop({{store_alert::undeliverable, batch.count, sentence(receipt.error())}});
    append_failed(receipt.error());
    return receipt;
  }
  if (batch.was_accepted)
    log_.role.note_delivery(receipt->first_position);
  else if (store().contents()->has_tier())
    log_.role.repeats().note_send(receipt->first_position, log_.self->clock().now());
  open_burst();
  note(batch);
  return receipt;
}

/// Stores the messages of a batch that are new. D12: if that is refused, the others still get their
/// receipts. Pre: no burst is open.
caf::result<send_receipt> log_appender::take_repeat(const local_send& batch,
                                                    const earlier_send& earlier) {
  // What the sender concludes from it is logged behind that record, and is truncated with it.
  if (batch.only_searches) return receipt_of({}, {earlier.messages.front().first});
  // First, since a failed write takes the burst back. The response does not depend on the notes.
  if (const auto notes = log_.repeats.report(batch, earlier)) {
    if (store().append(*notes, log_.record_time())) open_burst();
  }
  const auto rest = new_part_of(batch, earlier);
  std::vector<stored_message> added(static_cast<std::size_t>(rest.count));
  if (rest.count == 0)
    return confirm(batch, receipt_of({}, merge_messages(earlier, added)), earlier.end);
  const auto receipt = append_new(rest);
  if (receipt)
    return respond_after_burst(batch, receipt_of({}, merge_messages(earlier, receipt->messages)));
  const auto is_stored = [](const auto& one) { return !one.is_to_be_stored() && !one.twin; };
  // Its sender splits an invalid batch, and a broker repeats a whole one.
  if (batch.was_accepted || code_of(receipt.error()) == errc::message_illegal
      || std::ranges::none_of(earlier.messages, is_stored))
    return receipt.error();
  std::ranges::fill(added, failed_message(receipt.error()));
  return confirm(batch, receipt_of({}, merge_messages(earlier, added)), earlier.end);
}

/// For another broker that is about to store the batch. Of its messages, only those halves are
/// stored here whose keys are here.
caf::result<send_receipt> log_appender::take_search(const local_send& batch, earlier_send earlier) {
  if (auto invalid =
        validate_drafts(batch.drafts.span(), batch.topic.value, batch.count, {INT32_MAX});
      !invalid)
    return invalid.error();
  const bool has_copies = !earlier.messages.empty();
  earlier.messages.resize(static_cast<std::size_t>(batch.count), {.is_searched = true});
  if (batch.key_layout != 0) log_.repeats.list_referrals(batch, earlier);
  if (const auto notes = log_.repeats.report(batch, earlier)) {
    if (store().append(*notes, log_.record_time())) open_burst();
  }
  bool has_appended = false;
  if (const auto referrals = batch.logs_referrals ? referrals_for(batch, earlier) : std::nullopt) {
    const auto refused = append_referrals(batch, *referrals);
    has_appended = !refused && store().has_burst();
    for (auto& one : earlier.messages)
      if (refused && !one.is_found()) one.first = failed_message(refused);
  }
  const auto halves = new_part_of(batch, earlier);
  std::vector<stored_message> added;
  if (halves.count > 0) {
    auto receipt = append_new(halves);
    if (!receipt) return std::move(receipt.error());
    added = std::move(receipt->messages);
  }
  auto receipt = receipt_of({}, merge_messages(earlier, added));
  if (has_appended || halves.count > 0) return respond_after_burst(batch, std::move(receipt));
  if (has_copies) return confirm(batch, std::move(receipt), earlier.end);
  return receipt;
}

/// Outside the home of their keys, they only prove that no other replica has become the master. A
/// full disk is no reason to doubt that.
caf::error log_appender::append_referrals(const local_send& batch, const local_send& referrals) {
  const bool is_home = batch.key_layout != 0;
  if (auto refused = check_new(batch)) return refused;
  if (auto refused = is_home ? log_.repeats.check_room(batch) : caf::error{}) return refused;
  const auto appended = store().append(referrals, log_.record_time());
  if (appended)
    open_burst();
  else
    append_failed(appended.error());
  return appended || !is_home ? caf::error{} : appended.error();
}

/// A remoting client sends a rollback one way, so its next send can overtake that.
caf::result<send_receipt> log_appender::refuse_or_wait(const local_send& batch,
                                                       const earlier_send& earlier) {
  constexpr std::chrono::milliseconds wait_max{500}, interval{20};
  if (!earlier.may_conflict_end || now() - batch.taken >= wait_max) return earlier.conflict;
  auto promise = log_.self->make_response_promise<send_receipt>();
  log_.self->delayed_send(log_.self, interval,
                          posted_task{[this, promise, later = batch]() mutable {
                            promise.delegate(commit_log_handle{log_.self}, std::move(later));
                          }});
  return promise;
}

caf::result<send_receipt> log_appender::respond_after_burst(const local_send& batch,
                                                            send_receipt receipt) {
  auto promise = log_.self->make_response_promise<send_receipt>();
  sends_.push_back({promise, std::move(receipt), store().burst_end(), batch.wait_store, batch.taken,
                    batch.needs_replicas});
  return promise;
}

/// Answers a send that is stored already, when the log is as safe up to `end` as a new send would
/// be. It stays stored, whatever happens now.
caf::result<send_receipt> log_appender::confirm(const local_send& batch, send_receipt receipt,
                                                log_position end) {
  auto promise = log_.self->make_response_promise<send_receipt>();
  log_.acknowledger.add(
    {promise, std::move(receipt), end, batch.wait_store, batch.taken, batch.needs_replicas});
  return promise;
}

void log_appender::take_unanswered(const local_send& batch) {
  log_.follow_settings();
  if (!log_.role.may_store() || log_.deleter.is_deleting(batch.topic.value)) return;
  if (log_.size_limits.check(batch)) return; // which logs it
  if (auto receipt = store().append(batch, log_.record_time()); !receipt) {
    append_failed(receipt.error());
    // While the store refuses, one line says so for all.
    if (!log_.reporter.is_refusing()) log::warn("oneway-dropped", sentence(receipt.error()));
    return;
  }
  open_burst();
  note(batch);
}

/// What there is to do for a batch once its burst is written.
void log_appender::note(const local_send& batch) {
  pacer_.count(batch.count);
  charges_.push_back(batch.charge);
  log_.size_limits.count(batch);
  if (!log_.parts.counters) return;
  if (!meter_ || metered_topic_ != batch.topic) {
    metered_topic_ = batch.topic;
    meter_ = log_.parts.counters->topics.of(batch.topic);
  }
  if (runs_.empty() || runs_.back().meter != meter_ || runs_.back().type != batch.type)
    runs_.push_back({meter_, batch.type});
  runs_.back().sizes.count(batch.drafts.span());
}

void log_appender::count_stored() {
  const auto stored_at = now();
  for (const auto& [topic, type, sizes] : runs_) {
    topic->count_in(type, sizes, stored_at);
    log_.parts.counters->messages_in += sizes.messages();
    log_.parts.counters->bytes_in += sizes.bytes;
  }
}

/// A failed write has undone the whole burst; a message that breaks a limit has done nothing.
void log_appender::append_failed(const caf::error& why) {
  if (!store().has_burst()) refuse_waiting(why);
}

void log_appender::close_burst() {
  burst_open_ = false;
  if (!store().has_burst() && sends_.empty()) return clear_burst();
  if (auto committed = store().commit(); !committed) return refuse_waiting(committed.error());
  // First, since a copy must not be older than its acknowledgement.
  const auto advanced = store().publish(log_.parts.clock());
  count_stored(); // before the responses: a sender may ask for the count at once
  auto& acks = log_.acknowledger;
  for (auto& send : sends_)
    acks.add(std::move(send));
  clear_burst();
  if (acks.copies().size() == 1 && !pacer_.is_waiting() && log_.parts.home != nullptr)
    log_.parts.home->expect_replica();
  tell_advanced(advanced);
  acks.advance();
  if (store().is_disk_filling()) log_.retention.clean();
  log_.reporter.tell_change();
  log_.syncer.flush_if_large();
}

void log_appender::refuse_waiting(const caf::error& why) {
  if (!sends_.empty())
    log::error("sends-refused", sends_.size(), " waiting sends are refused: ", sentence(why));
  for (auto& send : sends_)
    send.promise.deliver(why);
  clear_burst();
  log_.reporter.tell_change();
}

void log_appender::clear_burst() {
  sends_.clear();
  charges_.clear();
  runs_.clear();
}

queue_offset log_appender::metadata_end() const {
  static const local_queue queue{{std::string{metadata_topic}}, {0}};
  return store().view()->max(queue);
}

/// They join the open burst and close it. A change is confirmed later, by `confirm_log`.
caf::result<metadata_saved> log_appender::append_records(const append_metadata& records) {
  log_.follow_settings();
  auto& role = log_.role;
  if (!role.has_led() || !role.may_store() || metadata_end() != records.first)
    return role.not_master();
  const auto time = log_.record_time();
  // Without elections that rely on the log, the metadata files keep the grants.
  const bool is_urgent = records.has_grants && log_.acknowledger.rule() == copy_rule::all_copies;
  if (is_urgent) role.set_lacks_grants(true);
  const auto add = [&](const local_send& batch) {
    return is_urgent ? store().append_to_full_disk(batch, time) : store().append(batch, time);
  };
  for (const auto& body : records.bodies)
    if (const auto receipt = add(metadata_batch({0}, body, time)); !receipt) {
      append_failed(receipt.error());
      close_burst(); // an unfinished change counts for nothing
      return receipt.error();
    }
  close_burst();
  if (metadata_end() != records.first + std::ssize(records.bodies))
    return make_error(errc::service_not_available, store().refusal().value_or("the write failed"));
  role.set_lacks_grants(false);
  return metadata_saved{};
}

void log_appender::watch(const local_queue& queue) {
  auto watcher = caf::actor_cast<message_queue_handle>(log_.self->current_sender());
  if (!watcher) return;
  watchers_[queue] = watcher;
  // What was published since the watcher looked last is no news to anybody else.
  log_.self->send(watcher, queue_advanced{store().view()->max(queue)});
}

void log_appender::tell_advanced(const std::vector<advanced_queue>& advanced) {
  for (const auto& one : advanced)
    if (auto watcher = watchers_.find(one.queue); watcher != watchers_.end())
      log_.self->send(watcher->second, queue_advanced{one.max});
}

void log_appender::forget_topic(const topic_name& topic) {
  watchers_.erase(watchers_.lower_bound(local_queue{topic, {0}}),
                  watchers_.upper_bound(local_queue{topic, {INT32_MAX}}));
  if (log_.parts.counters) log_.parts.counters->topics.forget(topic);
  meter_.reset();
  log_.size_limits.forget(topic);
}

} // namespace cafmq::writing
