#include "actors/broker/store/deleted_topics.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/store/small_files.hpp"
#include "messages/codec/text_checksum.hpp"

namespace cafmq {

caf::expected<void> deleted_topics::load() {
  auto text = directory_.read_small(deletions_path);
  if (!text) return text.error();
  if (!*text) return caf::unit;
  auto read = read_deletions_json(**text);
  if (!read) return read.error();
  deletions_ = std::move(*read);
  return caf::unit;
}

log_position deleted_topics::newest() const {
  log_position result;
  for (const auto& [topic, log_end] : deletions_.log_ends)
    result = std::max(result, log_end);
  return result;
}

caf::expected<void> deleted_topics::add(std::string_view topic, log_position log_end) {
  auto changed = deletions_;
  changed.log_ends.insert_or_assign(std::string{topic}, log_end);
  return replace(std::move(changed));
}

caf::expected<void> deleted_topics::confine(log_position begin, log_position end) {
  auto changed = deletions_;
  for (auto& [topic, log_end] : changed.log_ends)
    log_end = std::min(log_end, end);
  std::erase_if(changed.log_ends, [=](const auto& entry) { return entry.second <= begin; });
  if (changed == deletions_) return caf::unit;
  return replace(std::move(changed));
}

bool deleted_topics::forget_before(log_position begin) {
  const std::lock_guard lock{mutex_};
  return std::erase_if(deletions_.log_ends, [=](const auto& one) { return one.second <= begin; })
         > 0;
}

caf::expected<void> deleted_topics::save() {
  const std::lock_guard file{file_mutex_};
  std::unique_lock lock{mutex_};
  const auto text = write_deletions_json(deletions_);
  lock.unlock();
  return directory_.write_small(deletions_path, with_text_checksum(text));
}

caf::expected<void> deleted_topics::replace(topic_deletions changed) {
  const std::lock_guard file{file_mutex_};
  auto written =
    directory_.write_small(deletions_path, with_text_checksum(write_deletions_json(changed)));
  if (!written) return written;
  std::lock_guard lock{mutex_};
  deletions_ = std::move(changed);
  return caf::unit;
}

} // namespace cafmq
