#include "actors/broker/store/sealed/sealed_catalog.hpp"

#include <algorithm>

#include "actors/broker/store/sealed/pending_rules.hpp"

namespace cafmq {

uploaded_queue sealed_catalog::uploaded(const stored_queue& queue) const {
  if (queue.tier_first < 0) return {};
  const auto catalog = tier.catalog();
  return {catalog, catalog->find(queue.name)};
}

bool sealed_catalog::may_have_unlisted(const stored_queue& queue) const {
  return tier.is_incomplete && !queue.is_compacted && may_be_tiered(queue.name.topic);
}

queue_offset sealed_catalog::first(const stored_queue& queue, queue_offset log_min) const {
  if (log_min.value == 0) return log_min;
  // In this order: a record is listed in the tier before it leaves the retained files.
  const auto local = std::min(log_min, retained.snapshot()->first(queue.name).value_or(log_min));
  const queue_offset remote{queue.tier_first};
  return remote.value < 0 ? local : std::min(local, remote);
}

queue_offset
sealed_catalog::for_each_local(const stored_queue& queue, queue_offset from, queue_offset log_min,
                               const std::function<bool(const retained_record&)>& visit) const {
  const auto local = retained.snapshot(); // first, as above
  const bool is_unsure = may_have_unlisted(queue);
  const auto remote = uploaded(queue);
  const auto skip_end = [&](queue_offset missing) {
    if (is_unsure) return missing;
    return remote.entry != nullptr && missing < remote.entry->end
             ? std::clamp(remote.entry->first, missing, log_min)
             : log_min;
  };
  auto next = skip_end(from);
  local->for_each(queue.name, from, [&](const retained_record& one) {
    if (one.offset > next || one.offset >= log_min) return false;
    const bool is_taken = visit(one);
    next = is_taken ? skip_end(one.offset + 1) : one.offset;
    return is_taken;
  });
  return next;
}

} // namespace cafmq
