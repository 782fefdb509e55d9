#include "actors/broker/store/sealed/file_removal.hpp"

namespace cafmq {

void file_removal::run() {
  has_run = true;
  const auto succeeds = [this](const caf::expected<void>& step) {
    if (!step && !problem) problem = step.error();
    return static_cast<bool>(step);
  };
  if (!succeeds(manifest_to->save_or_remove(manifest, manifest_version))) {
    has_left_retained = !retained.empty();
    return;
  }
  for (const auto& path : retained)
    has_left_retained |= !succeeds(contents->directory.remove(path));
  while (removed_segments < segments.size()
         && succeeds(contents->log.remove_file(segments[removed_segments])))
    ++removed_segments;
}

void file_removal::prepare_queues() const {
  if (removed_segments == 0) return;
  const auto begin = segments[removed_segments - 1] + contents->log.segment_bytes();
  for (const auto& queue : contents->queues.all())
    queue->units.prepare_expiry(begin);
}

} // namespace cafmq
