#include <algorithm>
#include <cassert>
#include <charconv>
#include <utility>

#include "actors/broker/store/alert_table.hpp"
#include "actors/broker/store/light/light_queues.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/retention_policy.hpp"
#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/tier/tier_location.hpp"
#include "actors/rules/retention_time.hpp"
#include "actors/support/log.hpp"
#include "messages/names.hpp"

// What a store deletes, and what it keeps beyond the age of its segment.

namespace cafmq {

namespace {

/// How often finished records are removed from the retained files.
constexpr wall_time_ms review_interval = 3'600'000;
/// On a nearly full disk, where consuming or deleting a group should make room soon.
constexpr wall_time_ms urgent_review_interval = 20'000;
/// A replica that is copying the retained files may have a value, and still lack its tombstone.
constexpr std::chrono::hours retained_copy_time_max{1};

/// Takes the segments out of a decision that do not end before `position`.
void keep_from(retention_decision& decision, const segmented_log& log, log_position position) {
  std::size_t removable = 0;
  while (removable < decision.segments_to_remove
         && log.first_of(removable) + log.segment_bytes() <= position.value)
    ++removable;
  decision.unexpired -= std::min(decision.unexpired, decision.segments_to_remove - removable);
  decision.short_lived -= std::min(decision.short_lived, decision.segments_to_remove - removable);
  decision.segments_to_remove = removable;
}

/// How much of a slice's budget a queue takes.
std::size_t work_of(std::size_t reads) { return 1 + reads / 8; }

/// An expiring segment can concern thousands of queues. The last sentence stands for all.
void add_by_kind(std::vector<store_alert>& sums, store_alert dropped) {
  const auto at = std::ranges::lower_bound(sums, dropped.kind, {}, &store_alert::kind);
  if (at == sums.end() || at->kind != dropped.kind)
    return static_cast<void>(sums.insert(at, std::move(dropped)));
  at->messages += dropped.messages;
  at->sentence = text_of_drops(at->sentence, dropped.sentence);
}

/// What is left only takes room, until the next change.
void report_leftover(const caf::expected<void>& removed) {
  if (!removed) log::error("clean-failed", sentence(removed.error()));
}

} // namespace

std::optional<clock_jump>
message_store::observe_clock(wall_time_ms wall, std::chrono::steady_clock::time_point steady) {
  steady_now_ = steady;
  if (contents_->was_retained_read.exchange(false)) retained_read_at_ = steady;
  const auto jump = jumps_.observe(wall, steady);
  if (jump) save_manifest_soon();
  return jump;
}

/// The first record of the next segment has closed it.
wall_time_ms message_store::closed_at(std::size_t segment, wall_time_ms now) const {
  const auto& log = contents_->log;
  const auto& config = contents_->config;
  const auto modified = log.modified_at(segment);
  const bool is_in_future = modified > now + store_time_lead_max;
  const bool seems_expired = std::chrono::milliseconds{now - modified} >= local_retention(config);
  if (trusts_file_times_ || (!is_in_future && !seems_expired) || segment + 1 == log.segment_count()
      || std::cmp_greater(segment, config.delete_file_batch_max))
    return modified;
  const auto next = read_record(*contents_, log_position{log.first_of(segment + 1)});
  if (!next || next->record.store_timestamp > now + store_time_lead_max) return modified;
  return next->record.store_timestamp;
}

retention_decision message_store::due_segments(wall_time_ms now, int hour) const {
  const auto& log = contents_->log;
  std::vector<wall_time_ms> modified;
  modified.reserve(log.segment_count());
  for (std::size_t i = 0; i < log.segment_count(); ++i)
    modified.push_back(now - jumps_.age(closed_at(i, now), now));
  const bool keeps_messages = contents_->directory.keeps_messages();
  auto config = contents_->config;
  config.clean_file_forcibly_enable |= !keeps_messages;
  const bool has_tier = contents_->has_tier() || lacks_tier_location(*contents_);
  config.clean_file_forcibly_enable &= !has_tier;
  const auto used = contents_->directory.used_percent();
  auto decision = decide_retention(modified, now, hour, used, config);
  const bool is_short =
    has_tier
    && used > std::min(config.disk_max_used_space_ratio, config.disk_space_warning_level_ratio)
    && !log.empty();
  // Light queues read the retained records, but not the tier.
  const bool may_expire_early =
    decision.unexpired == 0 && !(has_tier && contents_->light && contents_->light->has_messages());
  if (const auto count =
        std::min(is_short ? log.segment_count() - 1 : mostly_expired_segments(*contents_, expired_),
                 static_cast<std::size_t>(config.delete_file_batch_max));
      may_expire_early && count > decision.segments_to_remove)
    decision.short_lived = count - std::exchange(decision.segments_to_remove, count);
  if (has_tier) keep_from(decision, log, deletable_until(*contents_));
  const auto& repeats = contents_->repeats;
  if (has_tier ? !is_short : !needs_room())
    keep_from(decision, log, std::min(kept_local_from_.wanted, repeats.first_id()));
  if (!config.clean_file_forcibly_enable) keep_from(decision, log, kept_local_from_.needed);
  if (!config.clean_file_forcibly_enable || decision.unexpired == 0)
    keep_from(decision, log, repeats.first_key());
  return decision;
}

log_position message_store::next_begin(wall_time_ms now, int hour) const {
  const auto count = due_segments(now, hour).segments_to_remove;
  return {count == 0 ? 0 : contents_->log.first_of(count)};
}

/// A queue must know on the disk how far it got before the last trace of that goes.
void message_store::keep_unchecked(retention_decision& decision) {
  const auto due = decision.segments_to_remove;
  if (contents_->directory.keeps_messages()) keep_from(decision, contents_->log, checkpoint_end_);
  retention_waits_ = decision.segments_to_remove < due;
}

caf::expected<void> message_store::clean(wall_time_ms wall, int hour,
                                         const consumer_positions& consumers,
                                         std::optional<log_expiry> limit) {
  assert(!has_burst());
  if (begin_clean(wall, hour, consumers, std::move(limit))) run_clean();
  return finish_clean(consumers);
}

std::shared_ptr<sealing_job> message_store::begin_clean(wall_time_ms wall, int hour,
                                                        const consumer_positions& consumers,
                                                        std::optional<log_expiry> limit) {
  refresh_catalog();
  cleaned_ = {};
  cleaning_ = cleaning{};
  const bool is_follower = limit.has_value();
  if (!limit) cleaned_.dropped = std::exchange(unreported_, {});
  cleaned_.has_expired = !cleaned_.dropped.empty();
  auto& decision = cleaning_.decision = due_segments(wall, hour);
  if (decision.refuse_sends || decision.unexpired > 0 || refusal()) limit.reset();
  if (limit) keep_from(decision, contents_->log, limit->begin);
  keep_unchecked(decision);
  // Ages count until the master's last round, whose pops and offsets this replica has.
  const auto now = cleaning_.now = limit ? std::min(wall, limit->time) : wall;
  // The master has deleted a segment early if it was not old then, and has kept its young messages.
  if (const auto due = decision.segments_to_remove; limit && due > 0)
    decision.short_lived = std::max(
      decision.short_lived, due - std::min(due, due_segments(now, any_delete_hour).expired));
  cleaning_.is_forced =
    decision.unexpired > 0 || (decision.refuse_sends && !contents_->directory.keeps_messages());
  repair_.set_disk_full(decision.refuse_sends && is_over_disk_limit());
  auto& review_from = sealing_->review_from;
  const auto review_due =
    next_review_ - (needs_room() ? review_interval - urgent_review_interval : 0);
  if (!review_from && (wall >= review_due || wall < next_review_ - review_interval)) {
    next_review_ = wall + review_interval;
    if (!contents_->sealed.retained.files().empty()) review_from = log_position{};
    remove_unacknowledged(wall);
  }
  if (now == 0) return nullptr;                        // the master has expired nothing so far
  if (lacks_tier_location(*contents_)) return nullptr; // it does not know the retention either
  // A start shows all records, but a failover may still truncate the last ones.
  if (contents_->has_tier() && catalog_.position() >= acknowledged_) return nullptr;
  // D23: what the master has dropped stays dropped, even if a retention has grown since.
  const auto& logged = consumers.master_expiry();
  auto decided = decision;
  keep_from(decided, contents_->log, logged.begin);
  if (decided.segments_to_remove > 0 && !logged.former_retentions.empty()) {
    decision = decided;
    cleaning_.repeats = true;
    return make_job(consumers.at_master_expiry(), logged.time);
  }
  // Segments that stay must not keep the retained files from their review.
  if (std::exchange(sealing_->keeps_log, false) && review_from && decision.unexpired == 0)
    decision.segments_to_remove = decision.short_lived = 0;
  // A slave deletes what its master has.
  if (limit || contents_->has_tier()) decision.expired = 0;
  if (decision.segments_to_remove > 0) return make_job(consumers, now);
  // A new replica has the retained records before it knows their topics.
  const bool may_lack_topics = is_follower && logged.begin < begin();
  return review_from ? make_job(consumers, may_lack_topics ? std::min(now, logged.time) : now)
                     : nullptr;
}

std::shared_ptr<sealing_job> message_store::make_job(const consumer_positions& consumers,
                                                     wall_time_ms now) {
  const auto& decision = cleaning_.decision;
  sealing_job::order order{consumers, jumps_, now, sealing_->review_cause, std::nullopt};
  if (decision.segments_to_remove > 0) {
    order.carry_until = log_position{contents_->log.first_of(decision.segments_to_remove)};
    // A segment that is old by now may have had unexpired messages when the master deleted it.
    const bool may_be_early = decision.short_lived > 0 || cleaning_.repeats;
    order.cause = decision.unexpired > 0 ? expiry_cause::disk_full
                  : may_be_early         ? expiry_cause::short_lived
                                         : expiry_cause::age;
    sealing_->carried_until = std::max(sealing_->carried_until, begin());
    if (order.cause == expiry_cause::age && decision.expired > 0
        && !has_retention(contents_->config))
      order.expired_end = log_position{contents_->log.first_of(decision.expired)};
  }
  order.may_drop_tombstones = !contents_->sealed.retained.has_stray_files()
                              && !contents_->was_retained_read
                              && steady_now_ - retained_read_at_ >= retained_copy_time_max;
  cleaning_.has_job = true;
  return cleaning_.job = std::make_shared<sealing_job>(contents_, sealing_, std::move(order));
}

/// A record counts as finished only if a power failure cannot undo what finished it. A broken store
/// cannot sync, and may need the room to recover.
void message_store::run_clean() {
  if (!repair_.is_broken())
    if (auto synced = sync(); !synced) cleaning_.problem = synced.error();
  if (!cleaning_.problem) cleaning_.job->run();
}

bool message_store::needs_room() const {
  const auto& config = contents_->config;
  return refusal() || !contents_->directory.keeps_messages()
         || contents_->directory.used_percent() >= std::min(config.disk_space_clean_forcibly_ratio,
                                                            config.disk_space_warning_level_ratio);
}

file_task message_store::begin_removal(const consumer_positions& consumers) {
  if (const auto job = std::exchange(cleaning_.job, nullptr); job && !cleaning_.problem)
    apply_job(*job, consumers);
  if (!cleaning_.removal || (needs_room() && !is_large())) return nullptr;
  return [removal = cleaning_.removal] {
    removal->run();
    removal->prepare_queues();
  };
}

/// `finish_clean` repeats a queue that has failed, and reports the error.
bool message_store::continue_clean(const consumer_positions& consumers, std::size_t budget) {
  if (cleaning_.now == 0 || cleaning_.job) return false;
  if (catalog_.advance(budget)) return true;
  if (const auto& removal = cleaning_.removal) {
    if (!removal->has_run) removal->run();
    if (removal->removed_segments > 0)
      cleaning_.deleted_until = {contents_->log.first_of(removal->removed_segments)};
  }
  return expire_queues(consumers, budget) && expiry_scope_.current(*contents_) != nullptr;
}

caf::expected<void> message_store::finish_clean(const consumer_positions& consumers) {
  const bool was_forced = std::exchange(cleaning_.is_forced, false);
  if (cleaning_.now == 0) return caf::unit;
  catalog_.advance(SIZE_MAX);
  begin_removal(consumers);
  if (const auto removal = std::exchange(cleaning_.removal, nullptr))
    if (auto done = finish_removal(*removal); !done && !cleaning_.problem)
      cleaning_.problem = done.error();
  caf::expected<void> removed = caf::unit;
  if (cleaning_.problem) {
    removed = cleaning_.problem;
    sealing_->carried_until = std::exchange(*sealing_, sealing_progress{}).carried_until;
  }
  cleaned_.has_more =
    cleaning_.has_job && removed
    && ((cleaned_.segments < cleaning_.decision.segments_to_remove && !sealing_->keeps_log)
        || sealing_->review_from || cleaning_.repeats);
  // Even when nothing went now: a former round may have failed here.
  if (auto expired = expire_derived(consumers); !expired) return expired;
  if (auto gone = remove_derived_files(); !gone && removed) removed = gone;
  // Sends have arrived during the slices, so the next round may have to follow at once.
  cleaning_.is_forced = was_forced && is_large() && cleaned_.segments > 0 && is_over_disk_limit();
  cleaned_.has_more |= cleaning_.is_forced;
  // What went may have made room enough.
  const bool is_full =
    (cleaning_.decision.refuse_sends || repair_.is_disk_full()) && is_over_disk_limit();
  repair_.set_disk_full(is_full);
  if (!is_full) contents_->directory.keep_reserve();
  return removed;
}

/// Readers see the new retained files from now on. It lists what is to be deleted.
void message_store::apply_job(const sealing_job& job, const consumer_positions& consumers) {
  cleaning_.problem = job.problem();
  const auto& log = contents_->log;
  const auto due = cleaning_.decision.segments_to_remove;
  file_removal removal{contents_, manifest_file_, {}};
  for (const auto& change : job.done().changes)
    for (auto& path : contents_->sealed.retained.replace(change))
      removal.retained.push_back(std::move(path));
  const bool has_reviewed = due == 0 && !job.done().changes.empty();
  cleaned_.has_expired |= has_reviewed;
  for (std::size_t i = 0; i < due && log.first_of(i + 1) <= sealing_->carried_until.value; ++i)
    removal.segments.push_back({log.first_of(i)});
  if (!removal.segments.empty()) manifest_.begin = {log.first_of(removal.segments.size())};
  if (has_reviewed || !removal.retained.empty() || !removal.segments.empty()) {
    removal.manifest = manifest_ = current_manifest();
    removal.manifest_version = manifest_file_->next_version();
    is_manifest_due_ = true; // this overrides the manifest of a flush in progress
    cleaning_.removal = std::make_shared<file_removal>(std::move(removal));
  }
  cleaned_.carried = job.done().carried;
  if (const auto count = job.done().damaged; count > 0)
    add_by_kind(cleaned_.dropped, {store_alert::damaged, count,
                                   "pending messages were corrupt when their segment expired"});
  for (const auto& [queue, offsets] : job.done().dead_letters_expired)
    note_expired_dead_letters(consumers, queue, offsets);
}

caf::expected<void> message_store::finish_removal(file_removal& removal) {
  if (!removal.has_run) removal.run();
  if (removal.has_left_retained) contents_->sealed.retained.note_stray_files();
  caf::expected<void> result = caf::unit;
  if (removal.problem) result = removal.problem;
  if (removal.removed_segments == 0) return result;
  cleaned_.segments = removal.removed_segments;
  // Closing a deleted file frees its pages and blocks, which is slow.
  in_background(
    [files = contents_->log.forget_oldest(cleaned_.segments)]() mutable { files.clear(); });
  const auto& decision = cleaning_.decision;
  cleaned_.has_expired = true;
  const auto of_age = decision.segments_to_remove - decision.unexpired - decision.short_lived;
  (decision.unexpired > 0 ? cleaned_.unexpired : cleaned_.short_lived) =
    cleaned_.segments - std::min(cleaned_.segments, of_age);
  if (contents_->sealed.retained.files().empty()) return result;
  if (!sealing_->review_from) sealing_->review_from = log_position{};
  if (decision.unexpired > 0) sealing_->review_cause = expiry_cause::disk_full;
  return result;
}

/// Those that were sent again are not lost.
void message_store::note_expired_dead_letters(const consumer_positions& consumers,
                                              const local_queue& queue,
                                              const carry_forward::offset_range& expired) {
  const auto group = queue.topic.value.substr(dead_letter_topic_prefix.size());
  const auto resent = consumers.committed(group, queue).value_or(queue_offset{});
  if (const auto count = expired.end - std::max(expired.begin, resent); count > 0)
    add_by_kind(cleaned_.dropped,
                {store_alert::expired_dead_letters, count,
                 "dead letters of group " + group + " expired (deadLetterReservedTime)"});
}

void message_store::find_starts(const consumer_positions& consumers, wall_time_ms now) {
  begin_finding_starts(consumers, now);
  continue_finding_starts(consumers, SIZE_MAX);
}

void message_store::begin_finding_starts(const consumer_positions& consumers, wall_time_ms now) {
  refresh_catalog();
  unreported_.clear();
  expiry_scope_ = {};
  start_search_ = {consumers.at_master_expiry(), jumps_.as_of(consumers.master_expiry().time), now};
}

void message_store::continue_finding_starts(const consumer_positions& consumers,
                                            std::size_t budget) {
  if (catalog_.advance(budget)) return;
  for (std::size_t work = 0; start_search_ && work < budget;) {
    auto& [former, former_clock, now, next] = *start_search_;
    const auto found = contents_->queues.with_prefix("", next, 1);
    if (found.empty()) return start_search_.reset();
    auto& queue = *found.front();
    next = {queue.name.topic, {queue.name.id.value + 1}};
    auto reads =
      move_start(*contents_, queue, begin(), former, former_clock, former.master_expiry().time);
    const auto reported = first_kept(queue);
    reads += move_start(*contents_, queue, begin(), consumers, jumps_, now);
    if (const auto start = first_kept(queue); start > reported)
      for (auto& unread : find_unread(consumers, queue.name, reported, start))
        add_by_kind(unreported_, std::move(unread));
    work += work_of(reads);
  }
}

wall_time_ms message_store::last_backup() const {
  const auto read = contents_->directory.read_small(last_backup_path);
  const auto text = read ? read->value_or("") : "";
  wall_time_ms time = 0;
  std::from_chars(text.data(), text.data() + text.size(), time);
  return std::max<wall_time_ms>(time, 0);
}

/// Returns the failure of the last attempt that has ended, after which it tries again.
caf::expected<void> message_store::remove_derived_files() {
  const auto outcome = derived_removal_;
  std::unique_lock lock{outcome->mutex};
  if (std::exchange(outcome->until, begin()) != begin()) {
    lock.unlock();
    walk_in_background([outcome, contents = contents_, first = begin()] {
      auto removed = contents->index.expire(first);
      for (const auto& queue : contents->queues.all())
        if (auto own = queue->units.remove_expired_files(); !own) removed = own;
      const std::lock_guard guard{outcome->mutex};
      if (!removed) outcome->problem = removed.error();
    });
    lock.lock();
  }
  if (!outcome->problem) return caf::unit;
  outcome->until = {};
  return std::exchange(outcome->problem, {});
}

caf::expected<void> message_store::expire_queues(const consumer_positions& consumers,
                                                 std::size_t budget) {
  const auto now = cleaning_.now;
  const auto log_begin = std::max(begin(), cleaning_.deleted_until);
  if (!std::exchange(cleaning_.is_moving_starts, true)) {
    expired_.begin_round(*contents_, log_begin);
    expiry_scope_.begin_round(*contents_, log_begin, consumers, now);
  }
  for (std::size_t work = 0; work < budget;) {
    const auto queue = expiry_scope_.current(*contents_);
    if (!queue) break;
    const auto reads = expire_queue(*queue, log_begin, consumers);
    if (!reads) return reads.error();
    expiry_scope_.advance(*contents_, *queue, consumers, jumps_, now);
    work += work_of(*reads + expired_.update(*contents_, *queue));
  }
  return caf::unit;
}

caf::expected<std::size_t> message_store::expire_queue(stored_queue& queue, log_position log_begin,
                                                       const consumer_positions& consumers) {
  const auto former = queue.units.min();
  const auto former_start = first_kept(queue);
  const auto reads = move_start(*contents_, queue, log_begin, consumers, jumps_, cleaning_.now);
  if (auto expired = queue.units.expire(log_begin); !expired) return expired.error();
  if (const auto start = first_kept(queue); start > former_start) {
    cleaned_.has_expired = true;
    for (auto& unread : find_unread(consumers, queue.name, former_start, start))
      add_by_kind(cleaned_.dropped, std::move(unread));
  }
  const auto min = queue.units.min();
  if (min == former) return reads;
  is_manifest_due_ = true;
  if (is_dead_letter_topic(queue.name.topic)) {
    const auto retained = contents_->sealed.retained.snapshot()->first(queue.name);
    note_expired_dead_letters(consumers, queue.name,
                              {former, std::min(min, retained.value_or(min))});
  }
  return reads;
}

caf::expected<void> message_store::expire_derived(const consumer_positions& consumers) {
  auto moved = expire_queues(consumers, SIZE_MAX);
  cleaning_.is_moving_starts = false;
  if (!moved) return moved;
  if (contents_->light)
    if (auto expired = contents_->light->expire(); !expired) return expired;
  // A copy hears of deletions before it has the last of their messages.
  const auto deleted_until = is_copy_ ? log_position{INT64_MAX} : visible_;
  if (auto confined = contents_->deletions.confine({-1}, deleted_until); !confined) return confined;
  if (contents_->deletions.forget_before(contents_->oldest_position()))
    in_background([contents = contents_] { report_leftover(contents->deletions.save()); });
  contents_->damage.confine(begin(), visible_);
  return caf::unit;
}

void message_store::note_lossy_cuts(const std::vector<log_cut>& cuts) {
  static_cast<void>(mark_truncated_by(*contents_, cuts)); // or at the next call
}

/// Each failover may leave such a file.
void message_store::remove_unacknowledged(wall_time_ms now) {
  const std::chrono::milliseconds kept = dead_letter_retention(contents_->config);
  if (const auto files = truncated_files(contents_->directory))
    for (const auto& one : *files)
      if (!one.was_acknowledged && jumps_.age(one.stored, now) >= kept.count())
        static_cast<void>(contents_->directory.remove(one.path)); // or in the next hour
}

std::vector<store_alert> message_store::stalls(const consumer_positions& consumers,
                                               wall_time_ms now, wall_time_ms next_timer) const {
  auto found = is_copy_ ? std::vector<store_alert>{}
                        : find_stalls(*contents_, consumers, jumps_, now, next_timer);
  const auto& directory = contents_->directory;
  const auto files = truncated_files(directory);
  if (files && std::ranges::any_of(*files, &truncated_file::was_acknowledged))
    found.push_back({store_alert::truncated, 1,
                     "acknowledged messages that the master lacks were set aside; list them with "
                     "cafmq store truncated "
                       + directory.description() + ", and add --resend to send them again"});
  return found;
}

} // namespace cafmq
