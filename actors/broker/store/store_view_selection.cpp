#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/store_view.hpp"

namespace cafmq {

selected_offsets store_view::scan_selection(const selection_scan& scan) const {
  const auto stored = contents_->queues.find(scan.queue.topic.value, scan.queue.id);
  if (!stored) return std::nullopt;
  std::vector<queue_offset> selected;
  const auto visit = [&](queue_offset offset, const queue_unit& unit) {
    if (offset >= scan.span.end) return false;
    if (scan.filter.accepts(unit.tags_code)) {
      // A corrupt record counts, because a replica may restore it.
      const auto found = scan.selects ? read_record(*contents_, unit.position) : std::nullopt;
      if (!found || (*scan.selects)(offset, found->record.properties)) selected.push_back(offset);
    }
    return true;
  };
  const auto is_in_tier = [&] {
    return scan.span.from < stored->units.min()
           && (contents_->sealed.may_have_unlisted(*stored)
               || contents_->sealed.uploaded(*stored).has(scan.span.from));
  };
  // The segment can be deleted during the scan.
  if (is_in_tier() || !for_each_unit(*contents_, scan.queue, scan.span.from, visit) || is_in_tier())
    return std::nullopt;
  return selected;
}

} // namespace cafmq
