#include <algorithm>
#include <utility>

#include "actors/broker/store/alert_table.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/recovery/store_inventory.hpp"

// The manifest of a store. It is saved before the store comes to hold less than it says.

namespace cafmq {

namespace {

bool is_recent(const recent_drop& drop, wall_time_ms now) {
  return drop.time > now - std::chrono::milliseconds{alert_table::drop_shown_for}.count();
}

} // namespace

caf::expected<void> message_store::check_manifest(wall_time_ms now, bool has_crashed) {
  auto& directory = contents_->directory;
  const auto text = directory.read_small(manifest_path);
  if (!text) return text.error();
  const auto found = *text ? read_manifest(**text) : std::nullopt;
  if (*text && !found) {
    remarks_.emplace_back("the file manifest was corrupt and is rewritten");
    ++contents_->integrity->repaired_files;
  }
  if (found) {
    manifest_ = *found;
    auto remarks = check_inventory(*contents_, manifest_, now, has_crashed);
    if (!remarks) return remarks.error();
    remarks_ = std::move(*remarks);
    is_restored_ = manifest_.fingerprint != directory.fingerprint();
    const bool has_moved =
      !manifest_.place.empty() && manifest_.place != directory.place()
      && (contents_->has_tier() || contents_->queues.find(metadata_topic, catalog_queue_id));
    catalog_.set_restored(is_restored_ || has_moved);
    if (manifest_.synced != found->synced) // recovery may truncate the log
      if (auto saved = manifest_file_->save_or_remove(manifest_); !saved) return saved;
  } else {
    manifest_.acknowledged = begin() + 1; // some of the log was, if there is one
    manifest_.marked_from = begin();
  }
  jumps_ = clock_jumps{manifest_.clock_jumps};
  jumps_.set_restore(contents_->config.restored_at_ms, contents_->config.restored_from_ms);
  drops_ = manifest_.drops;
  std::erase_if(drops_, [=](const auto& one) {
    return one.first < store_alert::expired_unread || one.first > store_alert::undeliverable
           || !is_recent(one.second, now);
  });
  for (const auto& name : manifest_.metadata_files)
    roster_->add(name);
  const bool was_beginning_anew = found && found->synced.end.value == 0 && contents_->log.empty();
  if (contents_->sealed.retained.end() > contents_->log.capacity() && !was_beginning_anew)
    return make_error(errc::store_corrupt,
                      directory.description() + "/commitlog is missing or older than the directory "
                        + retained_folder + ". Restore it, or empty the store");
  // These were written for a segment that is still here.
  return contents_->sealed.retained.remove_from(begin());
}

/// After recovery. What it has rebuilt is in memory only, so the manifest gains nothing.
void message_store::begin_manifest() {
  acknowledged_ = std::min(manifest_.acknowledged, visible_);
  const bool is_current = manifest_.fingerprint == contents_->directory.fingerprint()
                          && manifest_.begin == begin() && manifest_.oldest_modified != 0
                          && recovered_.rebuilt_for.empty() && manifest_.synced.end <= visible_
                          && manifest_.lacks_keys != contents_->config.message_index_enable
                          && manifest_.place == current_manifest().place && manifest_.marked_from
                          && *manifest_.marked_from <= visible_;
  if (is_current) return;
  manifest_.lacks_keys = !contents_->config.message_index_enable;
  manifest_.begin = begin();
  if (manifest_.synced.end > visible_) manifest_.synced = {};
  static_cast<void>(save_manifest()); // on a full disk a later flush does it
}

store_manifest message_store::current_manifest() const {
  auto result = manifest_;
  const auto& log = contents_->log;
  const auto first = static_cast<std::size_t>((result.begin - begin()) / log.segment_bytes());
  result.oldest_modified = first < log.segment_count() ? log.modified_at(first) : 0;
  if (result.acknowledged != store_manifest::everything) result.acknowledged = acknowledged_;
  result.fingerprint = contents_->directory.fingerprint();
  // Until a copy has its own lineage, each start must see that it is one.
  if (!catalog_.is_restored())
    result.place = contents_->directory.place();
  else if (result.place.empty())
    result.place = "copy";
  result.marked_from = std::min(visible_, contents_->repeats.first_to_load());
  result.retained.clear();
  result.retained_ends.clear();
  for (const auto& file : contents_->sealed.retained.files()) {
    result.retained.push_back(file->begin());
    result.retained_ends.emplace(file->begin(), file->end());
  }
  result.metadata_files = roster_->names();
  result.drops = drops_;
  result.clock_jumps = jumps_.all();
  result.epochs = contents_->epochs.all();
  result.deletions.clear();
  for (const auto& [topic, log_end] : contents_->deletions.all().log_ends)
    result.deletions.push_back({{topic}, log_end});
  return result;
}

caf::expected<void> message_store::save_manifest(log_position unlisted_begin,
                                                 log_position unlisted_end) {
  manifest_ = current_manifest();
  std::erase_if(manifest_.retained,
                [=](log_position one) { return unlisted_begin <= one && one < unlisted_end; });
  is_manifest_due_ = true; // this overrides the manifest of a flush in progress
  return manifest_file_->save_or_remove(manifest_);
}

/// The first drop of a kind is saved at once, and further ones with the next checkpoint.
void message_store::note_drop(const store_alert& dropped, wall_time_ms now) {
  auto& sum = drops_[dropped.kind];
  const bool is_first = sum.messages == 0 || !is_recent(sum, now);
  sum = {dropped.messages + (is_first ? 0 : sum.messages), now,
         text_of_drops(is_first ? "" : sum.sentence, dropped.sentence)};
  is_manifest_due_ = true;
  if (is_first) save_manifest_soon();
}

void message_store::save_manifest_soon() {
  manifest_ = current_manifest();
  is_manifest_due_ = true;
  walk_in_background(
    [file = manifest_file_, next = manifest_, version = manifest_file_->next_version()] {
      static_cast<void>(file->save(next, version)); // or the next checkpoint does
    });
}

/// An idle store writes none, and a busy one lists only the queues that have changed.
void message_store::add_manifest(flush_job& job) {
  flush_job::manifest_save save{manifest_file_, current_manifest()};
  if (save.contents == manifest_ && visible_ == listed_end_ && !is_manifest_due_) return;
  save.contents.synced = listing_.finish(*contents_);
  is_manifest_due_ = false;
  listed_end_ = visible_;
  save.version = manifest_file_->next_version();
  job.manifest = std::make_shared<const flush_job::manifest_save>(std::move(save));
}

caf::expected<void> message_store::set_acknowledges_all(bool all) {
  if (all == (manifest_.acknowledged == store_manifest::everything)) return caf::unit;
  manifest_.acknowledged = all ? store_manifest::everything : acknowledged_;
  return save_manifest();
}

} // namespace cafmq
