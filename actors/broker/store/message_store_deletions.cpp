#include <algorithm>
#include <cassert>

#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"

// The topic deletions of a replica follow those of its master, also through a truncation.

namespace cafmq {

namespace {

/// Where the master's log leaves the one that this replica has written or followed so far. That can
/// be behind the end of this copy, which hears of a deletion before it has the log up to there.
log_position divergence(const store_contents& contents, const begin_copy& how) {
  const log_position endless{INT64_MAX};
  return common_end({{}, endless, contents.epochs.all()}, {{}, endless, how.epochs});
}

} // namespace

caf::expected<void> message_store::copy_deletions(const std::vector<topic_deletion>& deletions) {
  assert(!has_burst());
  for (const auto& one : deletions) {
    if (knows(one)) continue;
    if (auto added = add_deletion(one); !added) return added;
    if (auto removed = contents_->queues.remove_topic(one.topic.value, one.log_end, begin());
        !removed)
      return removed;
  }
  return caf::unit;
}

/// Only a lossy takeover, or a master of an earlier release, leaves such a deletion.
bool message_store::has_undone_deletion(const cafmq::begin_copy& how) const {
  if (planted(bug::delete_unconfirmed)) return false;
  const auto common = divergence(*contents_, how);
  return std::ranges::any_of(contents_->deletions.all().log_ends, [&](const auto& own) {
    return own.second > common && std::ranges::none_of(how.deletions, [&](const auto& theirs) {
             return theirs.topic.value == own.first && theirs.log_end >= how.keep_until;
           });
  });
}

bool message_store::keeps_files(const cafmq::begin_copy& how) const {
  return !how.is_anew && how.keep_until >= visible_ && !how.epochs.empty()
         && how.epochs.back().number >= contents_->epochs.newest() && !has_undone_deletion(how)
         && std::ranges::all_of(how.deletions, [this](const auto& one) { return knows(one); });
}

/// The queues could be rebuilt from the log, but the topic's retained records may be gone.
caf::expected<void> message_store::copy_afresh(cafmq::begin_copy how) {
  log::warn("log-cut-to-master", "this replica has deleted a topic that its master still has, so "
                                 "it replicates the whole log again");
  if (const auto end = how.keep_until;
      end < visible_ && !how.is_redundant && !is_metadata_from(end))
    if (auto kept = set_aside_end(*contents_, end, visible_, end < acknowledged_); !kept)
      return kept;
  how.is_anew = how.is_redundant = true;
  return begin_copy(how);
}

/// A deletion must not cover the records that take the place of truncated ones.
caf::expected<void> message_store::confine_deletions(const cafmq::begin_copy& how) {
  auto& deletions = contents_->deletions;
  const auto common = divergence(*contents_, how);
  if (how.is_anew || deletions.newest() <= std::max(common, log_position{})
      || planted(bug::delete_unconfirmed))
    return caf::unit;
  if (auto confined = deletions.confine({0}, common); !confined) return confined;
  contents_->sealed.retained.set_deletions(deletions.all());
  return save_manifest();
}

} // namespace cafmq
