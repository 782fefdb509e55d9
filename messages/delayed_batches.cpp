#include "messages/delayed_batches.hpp"

#include <algorithm>

#include "messages/codec/delayed_records.hpp"
#include "messages/delay.hpp"

namespace cafmq {

delay_class delay_class_of(std::string_view properties, wall_time_ms now) {
  const auto asked_delay = wish_of(properties, now);
  if (asked_delay.level > 0)
    return static_cast<delay_class>(
      std::min<std::int64_t>(asked_delay.level, delay_levels::count_max));
  if (asked_delay.due == 0) return not_delayed;
  return asked_delay.due > now ? timer_class : already_due;
}

std::int64_t record_growth(std::span<const std::uint8_t> drafts, queue_id own, wall_time_ms now) {
  const auto first = check_record(drafts);
  if (first.kind != record_kind::valid) return 0;
  const auto asked_delay = wish_of(first.record.properties, now);
  if (asked_delay.level == 0 && asked_delay.due == 0) return 0;
  const auto waiting = put_off(first.record, own, asked_delay.due);
  return waiting ? std::ssize(*waiting) - first.size : 0;
}

} // namespace cafmq
