#include "actors/broker/store/sealed/compaction_plan.hpp"

#include <algorithm>

#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "config/planted_bug.hpp"
#include "messages/compaction.hpp"

namespace cafmq {

caf::expected<void> compaction_plan::scan(const store_contents& contents,
                                          const tombstone_rule& has_expired, std::int64_t& budget) {
  const auto queue = contents.queues.find(queue_.topic.value, queue_.id);
  const auto visit = [&](queue_offset offset, const queue_unit& listed) {
    const auto sound = queue ? verify_unit(contents, *queue, offset, listed) : std::nullopt;
    const auto unit = sound.value_or(listed);
    if (unit.position >= end_) return false;
    const auto stored = read_bytes(contents, unit.position);
    if (!sound || stored.bytes.empty()) {
      kept_.push_back(offset); // it may be repaired, and else its loss is reported
    } else {
      const auto record = check_record(stored.bytes).record;
      const auto key = find_property(record.properties, property::keys);
      if (const auto digest = digest_of_key(key, salt_);
          !key.empty() && digest[2] % passes_ == pass_)
        newest_.put(digest, offset,
                    is_tombstone(record.body, record.properties) && has_expired(record));
    }
    next_ = offset + 1;
    budget -= unit.size;
    return budget > 0;
  };
  while (budget > 0 && !is_complete()) {
    if (auto read = for_each_unit(contents, queue_, next_, visit); !read || budget <= 0)
      return read;
    newest_.drain([this](queue_offset offset) { kept_.push_back(offset); });
    next_ = first_;
    if (++pass_ == passes_) std::ranges::sort(kept_);
  }
  return caf::unit;
}

bool compaction_plan::keeps(queue_offset offset, log_position position) const {
  return !is_complete() || offset < first_ || position >= end_
         || (std::ranges::binary_search(kept_, offset) && !planted(bug::compact_newest));
}

} // namespace cafmq
