#include "actors/broker/store/tier/catalog_records.hpp"

#include <algorithm>

#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/tier/tier_format.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/metadata_log.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

const local_queue& catalog_queue() {
  static const local_queue queue{{std::string{metadata_topic}}, catalog_queue_id};
  return queue;
}

local_send metadata_batch(queue_id queue, std::string_view body, wall_time_ms now) {
  draft record;
  record.topic = metadata_topic;
  record.born_timestamp = now;
  record.body = body;
  byte_block::bytes bytes;
  encode_draft(bytes, record);
  local_send batch;
  batch.topic.value = metadata_topic;
  batch.queue = queue;
  batch.drafts = byte_block{std::move(bytes)};
  batch.was_accepted = true;
  return batch;
}

std::vector<std::string> snapshot_bodies(std::string_view text, queue_offset first,
                                         queue_offset former, std::int64_t epoch,
                                         const store_config& config) {
  const auto size = static_cast<std::size_t>(
    std::min(std::int64_t{256} * 1024, config.mapped_file_size_commit_log / 4));
  std::vector<std::string> bodies;
  for (std::size_t at = 0; at < text.size(); at += size) {
    const bool is_last = text.size() - at <= size;
    bodies.push_back(encode_metadata_part(
      {is_last ? first : former, first, is_last, epoch, text.substr(at, size)}));
  }
  return bodies;
}

std::optional<logged_catalog> read_catalog(const store_contents& contents, queue_offset known,
                                           queue_offset end) {
  const auto queue = contents.queues.find(metadata_topic, catalog_queue().id);
  if (!queue) return std::nullopt;
  const auto oldest = std::min(
    queue->units.min(), contents.sealed.retained.snapshot()->first(queue->name).value_or(end));
  for (auto last = end + -1; last >= oldest && last > known; last = last + -1) {
    const auto record = read_body(contents, queue->name, last);
    const auto head = record ? decode_metadata_part(record->second) : std::nullopt;
    if (!record || !head || !head->is_last || head->first <= known) continue;
    std::string text;
    for (auto offset = std::max(head->first, oldest); offset <= last; offset = offset + 1)
      if (const auto one = read_body(contents, queue->name, offset))
        text += decode_metadata_part(one->second).value_or(metadata_part{}).text;
    if (auto saved = decode_catalog({}, text))
      return logged_catalog{std::move(saved->catalog), head->first, record->first};
  }
  return std::nullopt;
}

} // namespace cafmq
