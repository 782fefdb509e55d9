#pragma once

#include "actors/broker/store/sealed/retained_log.hpp"
#include "actors/broker/store/tier/popped_copies.hpp"
#include "actors/broker/store/tier/tier_catalog.hpp"

namespace cafmq {

struct stored_queue;

/// A queue's entry in one version of the tier's listing.
struct uploaded_queue {
  std::shared_ptr<const tier_catalog> catalog;
  const tier_queue* entry = nullptr; ///< null: the tier has nothing of it

  bool has(queue_offset offset) const { return entry != nullptr && entry->has(offset); }
};

/// Says where the records are that have left the log: in this replica's retained files, in the
/// objects that all replicas share, or nowhere. The writer changes it, and any thread looks up.
/// `log_min` is always the queue's first offset in the log.
struct sealed_catalog {
  explicit sealed_catalog(store_directory& directory) : retained(directory), popped(directory) {}

  uploaded_queue uploaded(const stored_queue& queue) const;
  /// Whether the tier may have messages of the queue that this replica does not know of yet.
  bool may_have_unlisted(const stored_queue& queue) const;
  /// The lowest offset in any place.
  queue_offset first(const stored_queue& queue, queue_offset log_min) const;
  /// Calls `visit` for the retained records from `from` on, until it refuses one or the next record
  /// is elsewhere. Returns where the reader continues: `from` itself if that is in the tier.
  queue_offset for_each_local(const stored_queue& queue, queue_offset from, queue_offset log_min,
                              const std::function<bool(const retained_record&)>& visit) const;

  retained_log retained;
  mutable tier_state tier;
  mutable popped_copies popped; ///< changed by the sealer
};

} // namespace cafmq
